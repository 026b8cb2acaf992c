package server

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"namesrv/fsm"
	"namesrv/internal/settings"
)

func bootstrapOf(t *testing.T, kvConfig string) (map[string]string, error) {
	t.Helper()
	cfg := newConfig(t, map[string]string{"orderMessageEnable": "true"})
	if kvConfig != "" {
		path := cfg.Settings.Text(settings.KVConfigPath)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(kvConfig), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return bootstrapSettings(cfg)
}

func TestStockKVIsImported(t *testing.T) {
	values, err := bootstrapOf(t, `{"configTable":{"ORDER_TOPIC_CONFIG":{"Topic A":"broker-a:8"},"n 1":{},"":{"k":"v"}}}`)
	if err != nil {
		t.Fatal(err)
	}
	tables := fsm.New()
	tables.Apply(1, 0, commandOf(t, firstCommand(values)))
	got := map[string]map[string]string{}
	for ns := range tables.State().Namespaces() {
		got[ns.Name] = maps.Collect(ns.All())
	}
	want := map[string]map[string]string{"ORDER_TOPIC_CONFIG": {"Topic A": "broker-a:8"}, "n 1": {}, "": {"k": "v"}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	if !tables.State().Settings().OrderMessageEnable {
		t.Error("the setting of the file does not apply")
	}
}

func TestWithoutStockKV(t *testing.T) {
	values, err := bootstrapOf(t, "")
	if diff := cmp.Diff(map[string]string{"orderMessageEnable": "true"}, values); diff != "" || err != nil {
		t.Errorf("%v %s", err, diff)
	}
}

func TestTableLimitOfANewCluster(t *testing.T) {
	for want, given := range map[int64]map[string]string{300 << 20: nil, 2 << 20: {"maxTableBytes": "2097152"}} {
		tables := fsm.New()
		tables.Apply(1, 0, commandOf(t, firstCommand(given)))
		if got := tables.State().Settings().MaxTableBytes; got != want {
			t.Errorf("with %v: %d, want %d", given, got, want)
		}
	}
}

func TestDamagedStockKVIsRefused(t *testing.T) {
	for name, content := range map[string]string{"cut in half": `{"configTable":{"ORDER_TOPIC_CONFIG":{"Top`, "trailing garbage": `{"configTable":{}}}`} {
		t.Run(name, func(t *testing.T) {
			values, err := bootstrapOf(t, content)
			if err == nil || !strings.Contains(err.Error(), "kvConfig.json: ") || !strings.Contains(err.Error(), "import failed") {
				t.Errorf("%v, %v; want a refusal that names the file", values, err)
			}
		})
	}
}

func commandOf(t *testing.T, command []byte) fsm.Command {
	t.Helper()
	c, err := fsm.Decode(command)
	if err != nil {
		t.Fatal(err)
	}
	return c
}
