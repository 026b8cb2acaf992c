package httpapi

import (
	"context"
	"errors"
	"strings"
	"testing"

	"namesrv/admin/api"
	"namesrv/admin/client"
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
		_, err := c.Join(ctx, api.JoinRequest{ID: "n4", Address: "ns4:9875", Replace: true})
		return err
	}, "join", []string{"id=n4 address=ns4:9875 replace=true"}},
	{"put kv in a batch", func(ctx context.Context, c *client.Client) error {
		_, err := c.PutKVBatch(ctx, []api.KV{{Namespace: "ns", Key: "k", Value: "secret value"}})
		return err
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
		_, err := c.Evict(ctx, "10.0.0.9:10911", "broker-a")
		return err
	}, "evict broker", []string{"address=10.0.0.9:10911 broker=broker-a"}},
	{"elect", func(ctx context.Context, c *client.Client) error {
		warning, err := c.ElectMaster(ctx, "b", "2")
		if err == nil && warning == "" {
			return errors.New("the warning is missing")
		}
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

// auditOf makes one API call and returns its line in the audit log.
func auditOf(t *testing.T, f *fixture, call func(ctx context.Context, c *client.Client) error, token string) string {
	t.Helper()
	_ = call(t.Context(), f.client(t, token)) // ignore the error, because the line in the audit log contains it
	text := f.log.String()
	if strings.Count(text, "\n") != 1 || !strings.Contains(text, " audit: ") {
		t.Fatalf("not one audit line:\n%s", text)
	}
	if strings.Contains(text, "hidden") {
		t.Errorf("the line contains the value: %s", text)
	}
	return text
}

func TestEveryChangeLeavesOneAuditLine(t *testing.T) {
	for _, tc := range changes {
		t.Run(tc.name, func(t *testing.T) {
			f := serve(t, nil)
			f.cluster.status = api.Status{AppliedIndex: 42}
			line := auditOf(t, f, tc.call, "")
			for _, part := range append(tc.parts, "audit: "+tc.line+": who=127.0.0.1:", "result=", "index=42") {
				if !strings.Contains(line, part) {
					t.Errorf("no %q in: %s", part, line)
				}
			}
		})
		t.Run(tc.name+", failed", func(t *testing.T) {
			f := serve(t, nil)
			f.tables.err, f.cluster.err = api.ErrNoLeader, api.ErrNoLeader
			if line := auditOf(t, f, tc.call, ""); !strings.Contains(line, "result=no_leader") || strings.Contains(line, "index=") {
				t.Errorf("the line does not contain that: %s", line)
			}
		})
		t.Run(tc.name+", without the token", func(t *testing.T) {
			f := serve(t, func(cfg *Config) { cfg.Token = "secret" })
			if line := auditOf(t, f, tc.call, "guess"); !strings.Contains(line, "change denied: who=127.0.0.1:") || !strings.Contains(line, "result=unauthorized") {
				t.Errorf("the line does not contain that: %s", line)
			}
		})
	}
}

func TestReadsLeaveNoAuditLine(t *testing.T) {
	f := serve(t, nil)
	if _, err := f.client(t, "").Topics(t.Context()); err != nil || f.log.String() != "" {
		t.Errorf("%v, %s", err, f.log)
	}
}
