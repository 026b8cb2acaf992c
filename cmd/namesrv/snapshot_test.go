package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/encoding/protodelim"

	"namesrv/admin/api"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/fsm"
	"namesrv/fsm/fsmpb"
)

// tablesOf returns a backup of a cluster with the UUID u-1, one broker and one KV entry, after further commands.
func tablesOf(t *testing.T, further ...fsm.Proposal) []byte {
	t.Helper()
	m := fsm.New()
	m.Apply(1, 0, commandOf(t, fsm.PutKV("NS", "k", "v")))
	m.Apply(2, 0, commandOf(t, fsm.RegisterBroker(&fsm.Registration{Broker: "b", Addr: "h:1", Cluster: "C"})))
	for i, command := range further {
		m.Apply(uint64(3+i), 0, commandOf(t, command))
	}
	var out bytes.Buffer
	if err := m.State().WriteSnapshot(&out, fsm.SnapshotOrigin{Cluster: "u-1", Index: 42, Saved: 1_700_000_000, Program: "v1"}); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func TestSnapshotFileAndBack(t *testing.T) {
	p := servePeer(t, "")
	p.uuid, p.snapshot = "u-1", tablesOf(t)
	file := filepath.Join(t.TempDir(), "x.save")
	saved := runProgram(t, "snapshot", "save", file)
	inspected := runProgram(t, "snapshot", "inspect", file)
	if saved.code != cliutil.ExitDone || saved != inspected {
		t.Fatalf("saved %+v, inspected %+v", saved, inspected)
	}
	for _, part := range []string{"cluster        u-1", "log index      42", "brokers        1", "namespaces     1", "digest         "} {
		if !strings.Contains(inspected.stdout, part) {
			t.Errorf("no %q in:\n%s", part, inspected.stdout)
		}
	}
	var s backup
	if err := json.Unmarshal([]byte(runProgram(t, "snapshot", "inspect", file, "-o", "json").stdout), &s); err != nil || s.Addresses != 1 || s.Cluster != "u-1" || s.Saved.IsZero() {
		t.Errorf("%+v, %v", s, err)
	}
	if got := runProgram(t, "snapshot", "restore", file); got.code != cliutil.ExitDone || !strings.HasPrefix(got.stdout, "restored "+file+": 0 topics, 1 broker address, 1 key in 1 namespace\n") || !bytes.Equal(p.restored, p.snapshot) {
		t.Errorf("restored: %+v", got)
	}
	p.uuid, p.restored = "u-2", nil
	runProgram(t, "snapshot", "restore", file).oneLine(t, cliutil.ExitFailed, `cluster "u-1"`, `"u-2"`, "--force")
	if p.restored != nil {
		t.Error("a backup of another cluster was restored")
	}
	t.Setenv("NAMESRV_FORCE", "true") // this environment variable must not set the flag --force
	runProgram(t, "snapshot", "restore", file).oneLine(t, cliutil.ExitFailed, "--force")
	if p.restored != nil {
		t.Error("a variable restored a backup of another cluster")
	}
	if got := runProgram(t, "snapshot", "restore", file, "--force"); got.code != cliutil.ExitDone || p.restored == nil {
		t.Errorf("forced: %+v", got)
	}
}

func TestRestoreShowsWhatItChanges(t *testing.T) {
	p := servePeer(t, "")
	p.uuid, p.snapshot = "u-1", tablesOf(t)
	file := filepath.Join(t.TempDir(), "x.save")
	runProgram(t, "snapshot", "save", file)
	p.snapshot = tablesOf(t, fsm.PutKV(fsm.DrainNamespace, "b", "drained"), fsm.PutKV("new\x1b", "k", "v"), fsm.PutKV("NS", "k", "w"))
	changes := "Effects of restoring " + file + ":\n  lost     1 drain: b\n  lost     1 KV namespace: new\\x1b\n  lost     1 KV key: new\\x1b/k\n  changed  1 KV key: NS/k\n"
	if got := runProgram(t, "snapshot", "restore", file, "--dry-run"); got != (result{stdout: changes + "Dry run: nothing was changed.\n"}) {
		t.Errorf("--dry-run: %+v", got)
	}
	var report restoreReport
	got := runProgram(t, "snapshot", "restore", file, "--dry-run", "-o", "json")
	if err := json.Unmarshal([]byte(got.stdout), &report); err != nil || report.Restored || !report.Compared || len(report.Changes) != 4 {
		t.Errorf("--dry-run as JSON: %+v, %v", got, err)
	}
	if p.restored != nil {
		t.Fatal("--dry-run restored the backup")
	}
	want := result{stdout: "restored " + file + ": 0 topics, 1 broker address, 1 key in 1 namespace\n", stderr: changes}
	if got := runProgram(t, "snapshot", "restore", file); got != want || p.restored == nil {
		t.Errorf("in a script: %+v", got)
	}

	p.snapshot, p.restored = withNewerFormat(t, p.snapshot), nil
	runProgram(t, "snapshot", "restore", file, "--dry-run").oneLine(t, cliutil.ExitFailed, "current data", "nothing was changed")
	if p.restored != nil {
		t.Fatal("--dry-run restored the backup to a newer server")
	}
	runProgram(t, "snapshot", "restore", file).oneLine(t, cliutil.ExitFailed, "nothing was changed", "--rewind-routes")
	if p.restored != nil {
		t.Fatal("the backup was restored without a comparison")
	}
	got = runProgram(t, "snapshot", "restore", file, "--rewind-routes")
	if got.code != cliutil.ExitDone || p.restored == nil || !strings.Contains(got.stderr, "could not be compared") {
		t.Errorf("in a script, to a newer server: %+v", got)
	}
}

func TestSpoiltBackupsAreRefused(t *testing.T) {
	p := servePeer(t, "")
	p.uuid, p.snapshot = "u-1", tablesOf(t)
	dir := t.TempDir()
	file := filepath.Join(dir, "x.save")
	runProgram(t, "snapshot", "save", file)
	good, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	flipped := func(at int) []byte {
		b := bytes.Clone(good)
		b[at] ^= 1
		return b
	}
	for name, tc := range map[string]struct {
		file []byte
		want string
	}{
		"empty":            {nil, "not a snapshot"},
		"something else":   {[]byte("{}"), "not a snapshot"},
		"another product":  {append([]byte("REDIS0011"), good[9:]...), "not a snapshot"},
		"a Raft snapshot":  {append([]byte("namesrv\x00"), good[8:]...), "not a snapshot"},
		"a newer format":   {withNewerFormat(t, good), "newer version: use a newer namesrv"},
		"cut":              {good[:len(good)-1], "cut short"},
		"half":             {good[:len(good)/2], "cut short"},
		"cut in its head":  {good[:20], "not a snapshot"},
		"too long":         {append(bytes.Clone(good), 'x'), "unexpected trailing data"},
		"damaged header":   {flipped(bytes.Index(good, []byte("u-1"))), "checksum"},
		"damaged tables":   {flipped(bytes.Index(good, []byte("h:1"))), "damaged"},
		"damaged checksum": {flipped(len(good) - 1), "checksum"},
	} {
		t.Run(name, func(t *testing.T) {
			bad := filepath.Join(dir, "bad.save")
			if err := os.WriteFile(bad, tc.file, 0o600); err != nil {
				t.Fatal(err)
			}
			runProgram(t, "snapshot", "inspect", bad).oneLine(t, cliutil.ExitFailed, bad, tc.want)
			runProgram(t, "snapshot", "restore", bad, "--force").oneLine(t, cliutil.ExitFailed, tc.want, "nothing was changed")
		})
	}
	if p.restored != nil {
		t.Error("something was restored")
	}
	runProgram(t, "snapshot", "inspect", filepath.Join(dir, "none")).oneLine(t, cliutil.ExitFailed, syscall.ENOENT.Error())
	runProgram(t, "snapshot", "save", "/nonexistent/x").oneLine(t, cliutil.ExitFailed, "/nonexistent/x:")
	p.snapshot = p.snapshot[:len(p.snapshot)-1]
	runProgram(t, "snapshot", "save", filepath.Join(dir, "new.save")).oneLine(t, cliutil.ExitFailed, "cut short")
	if _, err := os.Stat(filepath.Join(dir, "new.save")); err == nil {
		t.Error("a file of damaged tables was written")
	}
	p.err = api.ErrNoLeader
	runProgram(t, "snapshot", "save", file).oneLine(t, cliutil.ExitNoLeader, "no leader")
}

// withNewerFormat changes the version in the header of a backup to the next format version, which this
// program does not know.
func withNewerFormat(t *testing.T, backup []byte) []byte {
	t.Helper()
	r := bytes.NewReader(backup)
	header := new(fsmpb.Header)
	if err := protodelim.UnmarshalFrom(r, header); err != nil {
		t.Fatal(err)
	}
	header.Version++
	var out bytes.Buffer
	if _, err := protodelim.MarshalTo(&out, header); err != nil {
		t.Fatal(err)
	}
	return append(out.Bytes(), backup[len(backup)-r.Len():]...)
}

func TestRestoreOfUnknownOutcome(t *testing.T) {
	p := servePeer(t, "")
	p.uuid, p.snapshot = "u-1", tablesOf(t)
	file := filepath.Join(t.TempDir(), "x.save")
	runProgram(t, "snapshot", "save", file)
	for name, tc := range map[string]struct {
		err     error
		code    int
		unknown bool
	}{
		"refused":        {&api.Error{Kind: api.KindRefused, Message: "refused: x; nothing was changed"}, cliutil.ExitFailed, false},
		"no leader":      {api.ErrNoLeader, cliutil.ExitNoLeader, false},
		"open":           {&api.Error{Kind: api.KindTimeout, Message: "outcome unknown"}, cliutil.ExitTimeout, true},
		"internal error": {errors.New("disk"), cliutil.ExitTimeout, true},
	} {
		t.Run(name, func(t *testing.T) {
			p.err = tc.err
			got := runProgram(t, "snapshot", "restore", file, "--rewind-routes") // the comparison fails too
			got.oneLine(t, tc.code)
			if told := strings.Contains(got.stderr, "not known whether the restore took effect") && strings.Contains(got.stderr, "run the same command again"); told != tc.unknown {
				t.Errorf("%s", got.stderr)
			}
		})
	}
	p.err = nil
	broken := brokenServer(t)
	runProgram(t, "snapshot", "restore", file, "--rewind-routes", "--admin", broken).
		oneLine(t, cliutil.ExitTimeout, "not known", "run the same command again")
}

func TestRestoreWithoutRoutes(t *testing.T) {
	p := servePeer(t, "")
	p.uuid, p.snapshot, p.largeTopics = "u-1", tablesOf(t), true
	file := filepath.Join(t.TempDir(), "x.save")
	runProgram(t, "snapshot", "save", file)
	if got := runProgram(t, "snapshot", "restore", file); got.code != cliutil.ExitDone || !strings.Contains(got.stdout, "re-register them within 30 seconds") {
		t.Errorf("%+v", got)
	}
}

// brokenServer starts an HTTP server that reads requests, but closes the connections without an
// answer.
func brokenServer(t *testing.T) (url string) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, err := io.Copy(io.Discard, r.Body); err != nil {
			t.Error(err)
		}
		conn, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			t.Error(err)
			return
		}
		conn.Close()
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func TestKVFiles(t *testing.T) {
	p := servePeer(t, "")
	file := filepath.Join(t.TempDir(), "kvConfig.json")
	if got := runProgram(t, "kv", "export", file); got != (result{stdout: "wrote 2 keys in 1 namespace\n"}) {
		t.Errorf("export: %+v", got)
	}
	p.kv = map[string]map[string]string{}
	if got := runProgram(t, "kv", "import", file); got != (result{stdout: "stored 2 keys in 1 namespace\n"}) {
		t.Errorf("import: %+v", got)
	}
	if diff := cmp.Diff(map[string]map[string]string{"NS": {"k": "v", "a": "1"}}, p.kv); diff != "" {
		t.Error(diff)
	}
	runProgram(t, "kv", "import", writeFile(t, `{"configTable":{"NS":{"k":`)).oneLine(t, cliutil.ExitFailed, "not a kvConfig.json in Apache format", "nothing was changed")
	runProgram(t, "kv", "import", "/nonexistent").oneLine(t, cliutil.ExitFailed, "/nonexistent")
	p.err = api.ErrNoLeader
	runProgram(t, "kv", "import", file).oneLine(t, cliutil.ExitNoLeader, "0 of 2 keys are stored", "no leader")
	runProgram(t, "kv", "export", file).oneLine(t, cliutil.ExitNoLeader, "no leader")
}

func TestConfigCommands(t *testing.T) {
	p := servePeer(t, "")
	for _, tc := range []struct{ args, want string }{
		{"get listenPort orderMessageEnable", "SETTING             VALUE  SCOPE\nlistenPort          9876   peer\norderMessageEnable  true   cluster\n"},
		{"get orderMessageEnable", "true\n"},
		{"set orderMessageEnable=false productEnvName=a=b", "orderMessageEnable is false\nproductEnvName is center and will be a=b after restart\n" + keepHint},
		{"get", "SETTING             VALUE   SCOPE    AFTER RESTART\nlistenPort          9876    peer     -\norderMessageEnable  false   cluster  -\nproductEnvName      center  peer     a=b\n"},
	} {
		if got := runProgram(t, append([]string{"config"}, strings.Fields(tc.args)...)...); got != (result{stdout: tc.want}) {
			t.Errorf("config %s: %+v", tc.args, got)
		}
	}
	if diff := cmp.Diff(map[string]string{"orderMessageEnable": "false", "productEnvName": "a=b"}, p.set); diff != "" {
		t.Error(diff)
	}
	want := decoded(t, `[{"name":"orderMessageEnable","value":"false","after_restart":"false","shared":true,"no_effect":false,"note":""}]`)
	if got := runProgram(t, "config", "get", "orderMessageEnable", "-o", "json"); fmt.Sprint(want) != fmt.Sprint(decoded(t, got.stdout)) {
		t.Errorf("json: %+v", got)
	}
	if got := runProgram(t, "config", "get", "productEnvName"); got != (result{stdout: "center\n", stderr: "productEnvName: a=b after restart\n"}) {
		t.Errorf("a value that waits for a restart: %+v", got)
	}
	runProgram(t, "config", "get", "nothing").oneLine(t, cliutil.ExitFailed, "setting nothing is unknown", "namesrv config get")
	runProgram(t, "config", "set").oneLine(t, cliutil.ExitUsage, "KEY=VALUE is missing")
	runProgram(t, "config", "set", "x").oneLine(t, cliutil.ExitUsage, `"x"`, "KEY=VALUE")
	runProgram(t, "config", "set", "x=1", "x=2").oneLine(t, cliutil.ExitUsage, "x is given twice")
	p.err = &api.Error{Kind: api.KindRefused, Message: "refused: there is no setting x"}
	runProgram(t, "config", "set", "x=1").oneLine(t, cliutil.ExitFailed, "there is no setting x")
}

// TestRestoreThatNobodyTook promises a clear error if "namesrv snapshot restore" reaches no name server, for example
// because another program listens at the address. The message says that nothing was changed and how to correct the
// command.
func TestRestoreThatNobodyTook(t *testing.T) {
	p := servePeer(t, "")
	p.uuid, p.snapshot = "u-1", tablesOf(t)
	file := filepath.Join(t.TempDir(), "x.save")
	runProgram(t, "snapshot", "save", file)
	plain := httpServer(t, http.NotFound)
	secure := httptest.NewUnstartedServer(http.HandlerFunc(http.NotFound))
	secure.Config.ErrorLog = log.New(io.Discard, "", 0)
	secure.StartTLS()
	t.Cleanup(secure.Close)
	tests := []struct{ name, url, next string }{
		{"nobody there", "http://127.0.0.1:1", "is the server running?"},
		{"a certificate of an unknown CA", secure.URL, "use --admin-ca"},
		{"HTTPS asked by http", strings.Replace(secure.URL, "https", "http", 1), "begin the URL with https://"},
		{"HTTP asked by https", strings.Replace(plain, "http", "https", 1), "--admin to select another peer"},
		{"no HTTP", "http://" + startTalker(t, "SSH-2.0-x\r\n"), "--admin to select another peer"},
		{"ends connections", "http://" + startTalker(t, ""), "--admin to select another peer"},
		{"another web server", plain, "is this the HTTP port of a namesrv?"},
		{"another web server that reads all first", httpServer(t, func(w http.ResponseWriter, r *http.Request) {
			_, _ = io.Copy(io.Discard, r.Body)
			w.WriteHeader(http.StatusBadRequest)
		}), "is this the HTTP port of a namesrv?"},
		{"a proxy without a server", httpServer(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) }),
			"is this the HTTP port of a namesrv?"},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			for _, flag := range []string{"--rewind-routes=false", "--rewind-routes"} { // the latter attempts the upload
				runProgram(t, "snapshot", "restore", file, flag, "--admin", tc.url).
					oneLine(t, cliutil.ExitFailed, "nothing was changed", tc.next)
			}
		})
	}
	lost := httpServer(t, func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		w.WriteHeader(http.StatusBadGateway)
	})
	runProgram(t, "snapshot", "restore", file, "--rewind-routes", "--admin", lost).
		oneLine(t, cliutil.ExitTimeout, "not known", "returned 502")
}

func httpServer(t *testing.T, h http.HandlerFunc) (url string) {
	t.Helper()
	server := httptest.NewServer(h)
	t.Cleanup(server.Close)
	return server.URL
}

// startTalker starts a TCP server that sends the same text on every connection, and closes the
// connection after the first received byte.
func startTalker(t *testing.T, words string) (addr string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			_, _ = io.WriteString(conn, words)
			_, _ = conn.Read(make([]byte, 1))
			conn.Close()
		}
	}()
	return l.Addr().String()
}
