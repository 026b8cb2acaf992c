package serve

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestJoinHasADefaultPort(t *testing.T) {
	cfg := mustConfig(t, "--bootstrap-expect", "3", "--join", "A,b:1,[::1]", "--peer-advertise", "a:9875",
		"--peer-network-trusted")
	if got, want := fmt.Sprint(cfg.Join), "[a:9875 b:1 [::1]:9875]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestBootstrapChecksSpareMembers(t *testing.T) {
	const member = `{"cluster_uuid": "u", "peer_address": "a:9875"}`
	for _, tt := range []struct{ name, identity, advertise, join, wantError string }{
		{"a longer list", member, "a:9875", "a:9875,b:9875,c:9875,d:9875", ""},
		{"a list of only the others", member, "a:9875", "b:9875,c:9875", ""},
		{"a new address that is listed", member, "x:9875", "x:9875,b:9875", ""},
		{"a removed peer", `{"removed": true}`, "a:9875", "b:9875,c:9875,d:9875", ""},
		{"a clone with the old list", member, "x:9875", "a:9875,b:9875,c:9875", "is not one of them"},
		{"a new peer", `{}`, "a:9875", "a:9875,b:9875", "exactly 3 addresses"},
		{"a repeated address", member, "a:9875", "a,b,b:9875", "listed twice"},
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "identity.json"), []byte(tt.identity), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := configOf(t, "--data-dir", dir, "--bootstrap-expect", "3", "--join", tt.join,
			"--peer-advertise", tt.advertise, "--peer-network-trusted")
		if (err == nil) != (tt.wantError == "") || !strings.Contains(fmt.Sprint(err), tt.wantError) {
			t.Errorf("%s: got %v, want %q", tt.name, err, tt.wantError)
		}
	}
}
