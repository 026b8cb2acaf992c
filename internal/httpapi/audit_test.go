package httpapi_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/internal/httpapi"
)

// changes contains every API call that changes something, together with its expected line in the audit log. The
// client address, the result and the log index are left out, because they are the same for all calls.
var changes = []struct {
	name  string
	call  func(ctx context.Context, c *client.Client) error
	line  string // expected log line, without the prefix "audit: "
	parts []string
}{
	{"join", func(ctx context.Context, c *client.Client) error {
		_, err := c.Join(ctx, api.JoinRequest{ID: "n4", Address: "239.0.0.4:9875", Replace: true})
		return err
	}, "join", []string{"id=n4 address=239.0.0.4:9875 replace=true"}},
	{"put kv in a batch", func(ctx context.Context, c *client.Client) error {
		errs, err := c.PutKVBatch(ctx, []api.KV{{Namespace: "ns", Key: "k", Value: "hidden"}})
		return errors.Join(append(errs, err)...)
	}, "put kv", []string{"namespace=ns key=k"}},
	{"remove", func(ctx context.Context, c *client.Client) error { _, err := c.Remove(ctx, "n4", true); return err }, "remove member", []string{"id=n4 force=true"}},
	{"transfer", func(ctx context.Context, c *client.Client) error { _, err := c.Transfer(ctx, "n2"); return err }, "transfer leadership", []string{"to=n2"}},
	{"kv put", func(ctx context.Context, c *client.Client) error { return c.PutKV(ctx, "ns", "k", "hidden") }, "put kv", []string{"namespace=ns key=k"}},
	{"kv delete", func(ctx context.Context, c *client.Client) error { return c.DeleteKV(ctx, "ns", "k") }, "delete kv", []string{"namespace=ns key=k"}},
	{"topic delete", func(ctx context.Context, c *client.Client) error { return c.DeleteTopic(ctx, "T", "C") }, "delete topic", []string{"topic=T cluster=C"}},
	{"wipe-write", func(ctx context.Context, c *client.Client) error { _, err := c.WipeWrite(ctx, "broker-a"); return err }, "wipe write permission", []string{"broker=broker-a"}},
	{"add-write", func(ctx context.Context, c *client.Client) error { _, err := c.AddWrite(ctx, "broker-a"); return err }, "add write permission", []string{"broker=broker-a"}},
	{"drain", func(ctx context.Context, c *client.Client) error { _, err := c.Drain(ctx, "broker-a"); return err }, "drain broker", []string{"broker=broker-a"}},
	{"undrain", func(ctx context.Context, c *client.Client) error { return c.Undrain(ctx, "broker-a") }, "undrain broker", []string{"broker=broker-a"}},
	{"evict", func(ctx context.Context, c *client.Client) error {
		_, err := c.Evict(ctx, "239.0.0.9:10911", "broker-a")
		return err
	}, "evict broker", []string{"address=239.0.0.9:10911 broker=broker-a"}},
	{"elect", func(ctx context.Context, c *client.Client) error {
		_, err := c.ElectMaster(ctx, "b", "2")
		return err
	}, "elect master", []string{"broker=b id=2"}},
	{"clean", func(ctx context.Context, c *client.Client) error {
		return c.CleanReplicas(ctx, "b", []string{"2", "3"})
	}, "clean brokers", []string{"broker=b id=\"2,3\""}},
	{"config set", func(ctx context.Context, c *client.Client) error {
		return c.SetSettings(ctx, map[string]string{"b": "hidden", "a": "1"})
	}, "set config", []string{`settings="a,b"`}},
	{"restore", func(ctx context.Context, c *client.Client) error {
		_, err := c.RestoreSnapshot(ctx, "", []byte("hidden"), true)
		return err
	}, "restore snapshot", []string{"force=true"}},
}

// oneAuditLine makes an API call, and returns its error and its line in the audit log.
func oneAuditLine(t *testing.T, p *realPeer, call func(context.Context, *client.Client) error) (line string, err error) {
	t.Helper()
	lines := p.auditOf(func() { err = call(t.Context(), p.Client) })
	if len(lines) != 1 || strings.Contains(lines[0], "hidden") {
		t.Fatalf("want one audit line without the value, got %q", lines)
	}
	return lines[0], err
}

func TestEveryChangeLeavesOneAuditLine(t *testing.T) {
	ready := startPeer(t, "")
	ready.register(t, "broker-a", 0, "239.0.0.9:10911")
	for name, p := range map[string]*realPeer{"ready": ready, "waiting": startWaitingPeer(t, "")} {
		for _, tc := range changes {
			t.Run(name+"/"+tc.name, func(t *testing.T) {
				line, err := oneAuditLine(t, p, tc.call)
				for _, part := range append(tc.parts, "audit: "+tc.line+": who=127.0.0.1:") {
					if !strings.Contains(line, part) {
						t.Errorf("no %q in: %s", part, line)
					}
				}
				result := "result=done index="
				if failed, ok := errors.AsType[*api.Error](err); ok {
					result = "result=" + string(failed.Kind) + " error="
				}
				if !strings.Contains(line, result) || p != ready && err == nil {
					t.Errorf("error %v, but the line is: %s", err, line)
				}
			})
		}
	}
}

// TestEveryChangeNeedsTheToken also checks that a client cannot fill the log with denied changes.
func TestEveryChangeNeedsTheToken(t *testing.T) {
	p := startPeer(t, "secret")
	stranger := httpapi.NewClient(t, p.url, "guess")
	lines := p.auditOf(func() {
		for _, tc := range changes {
			if err := tc.call(t.Context(), stranger); !httpapi.IsKind(err, api.KindUnauthorized) {
				t.Errorf("%s: %v", tc.name, err)
			}
		}
	})
	if len(lines) != 1 || !strings.Contains(lines[0], "change denied: who=127.0.0.1:") ||
		!strings.Contains(lines[0], "result=unauthorized") {
		t.Errorf("want one line about the denied changes, got %q", lines)
	}
}

func TestReadsLeaveNoAuditLine(t *testing.T) {
	p := startPeer(t, "")
	var err error
	if lines := p.auditOf(func() { _, err = p.Topics(t.Context()) }); err != nil || len(lines) > 0 {
		t.Errorf("%v, %q", err, lines)
	}
}
