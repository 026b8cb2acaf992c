package web

import (
	"strings"
	"testing"

	"namesrv/admin/api"
	"namesrv/fsm"
	"namesrv/internal/settings"
)

func TestSettingsPage(t *testing.T) {
	f := newFixture(1)
	f.apply(fsm.SetPolicy("mode: enforce\nallow:\n  - role: admin # the secret is hunter2\n    key: operators\n    from: [10.9.0.0/16]\n", ""))
	f.settings = []api.Setting{
		{Name: "orderMessageEnable", Value: "true", Next: "true", Shared: true},
		{Name: settings.ScanInterval, Value: "5000", Next: hostile, Note: hostile},
		{Name: settings.TLSServerPassword, Value: "hunter2"},
		{Name: "socksProxyConfig", Value: "hunter2", NoEffect: true},
		{Name: "unknownPassword", Value: "hunter2"},
		{Name: "serverWorkerThreads", Value: "8", NoEffect: true},
	}
	f.views = []api.View{{Name: "outside", Listener: true, Addresses: map[string]string{hostile: hostile}, Brokers: []api.ViewedBroker{
		{Name: "a", Registered: "10.0.0.1:1", Address: "mq.example.com:1", Source: "entry"}, {Name: hostile, Address: hostile, Source: "registered"}}}}
	_, text := load(t, f.serve(t, ""), "/settings")
	used, unused, _ := strings.Cut(text, "Settings without effect")
	mustContain(t, used, "operators", "10.9.0.0/16", "mq.example.com:1", "has no address", "orderMessageEnable", ">changed<", "needs a restart")
	mustContain(t, unused, "serverWorkerThreads", "socksProxyConfig")
	if strings.Contains(text, "hunter2") || strings.Contains(text, "<script>") || strings.Contains(used, "serverWorkerThreads") {
		t.Errorf("the page shows a secret, HTML, or a setting in the wrong place:\n%s", text)
	}
}
