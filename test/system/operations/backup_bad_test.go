//go:build system || long

package operations

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"hash/crc64"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protodelim"
	"google.golang.org/protobuf/proto"

	"namesrv/fsm/fsmpb"
	"namesrv/test/system/harness"
)

// damagedCopies is the number of truncated copies of a backup file that the test creates. The test also creates the
// same number of copies with one inverted bit. The commands "snapshot inspect" and "snapshot restore" must refuse all
// these copies.
const damagedCopies = 12

// withFormat returns a copy of a snapshot with the given format version in its header. The checksum of the copy is
// correct.
func withFormat(t *testing.T, snapshot []byte, version uint32) []byte {
	t.Helper()
	r := bytes.NewReader(snapshot)
	header := new(fsmpb.Header)
	if err := protodelim.UnmarshalFrom(r, header); err != nil {
		t.Fatal(err)
	}
	header.Version = version
	out := delimited(t, header)
	checksum := len(delimited(t, &fsmpb.Record{Kind: &fsmpb.Record_Checksum{}}))
	out = append(out, snapshot[len(snapshot)-r.Len():len(snapshot)-checksum]...)
	sum := crc32.Checksum(out, crc32.MakeTable(crc32.Castagnoli))
	return append(out, delimited(t, &fsmpb.Record{Kind: &fsmpb.Record_Checksum{Checksum: sum}})...)
}

func delimited(t *testing.T, m proto.Message) []byte {
	t.Helper()
	var out bytes.Buffer
	if _, err := protodelim.MarshalTo(&out, m); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// flipBits returns a copy of data in which some bits of one byte are inverted.
func flipBits(data []byte, at int, bits byte) []byte {
	data = bytes.Clone(data)
	data[at] ^= bits
	return data
}

// badBackups returns the contents of files that are not valid backups. The key of each file in the map says what is
// wrong with the file.
func badBackups(t *testing.T, good []byte, n *harness.Node) map[string][]byte {
	t.Helper()
	bad := map[string][]byte{
		"empty":          nil,
		"longer":         append(bytes.Clone(good), 0),
		"twice":          append(bytes.Clone(good), good...),
		"a newer format": withFormat(t, good, 2),
		"text":           []byte(`{"configTable":{"NS":{"k":"v"}}}`),
	}
	for i := range damagedCopies {
		at := i * len(good) / damagedCopies
		bad[fmt.Sprintf("cut after %d bytes", at)] = good[:at]
		bad[fmt.Sprintf("a bit turned in byte %d", at)] = flipBits(good, at, 1<<(i%8))
	}
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, _ = w.Write(good) // a write to a bytes.Buffer never fails
	_ = w.Close()
	bad["packed with gzip"] = packed.Bytes()
	for name, path := range map[string]string{"the program": harness.Binary(t), "a Raft log": filepath.Join(n.DataDir(), "raft.db")} {
		content, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		bad[name] = content
	}
	return bad
}

// TestBadBackups promises that "snapshot inspect" and "snapshot restore" refuse a file that differs from the saved
// backup in any way. They print one line, exit with code 1 and change nothing.
func TestBadBackups(t *testing.T) {
	harness.Parallel(t)
	n := harness.StartNode(t, "bad-backups")
	fillWith(t, &harness.Cluster{Nodes: []*harness.Node{n}}, 2, 30)
	dir := t.TempDir()
	file := filepath.Join(dir, "good.save")
	want := save(t, n, file).Digest
	good, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	harness.Put(t, n.Client, "since", "kept")
	now := digest(t, n)
	path := filepath.Join(dir, "bad.save")
	for name, content := range badBackups(t, good, n) {
		t.Run(name, func(t *testing.T) {
			if err := os.WriteFile(path, content, 0o600); err != nil {
				t.Fatal(err)
			}
			checkRefused(t, "inspect", path)
			harness.FailingCommand(t, n, 1, []string{path, "nothing was changed"}, "snapshot", "restore", path, "--force")
		})
	}
	checkRefused(t, "inspect", filepath.Join(dir, "none"))
	checkRefused(t, "inspect", dir)
	for name, content := range map[string][]byte{"cut": good[:len(good)-9], "changed": flipBits(good, len(good)/2, 4), "newer": withFormat(t, good, 2), "empty": nil} {
		if status, body := putSnapshot(t.Context(), t, n, content); status != http.StatusConflict {
			t.Errorf("sent past the command, %s: %d %s", name, status, body)
		}
	}
	if got := digest(t, n); got != now {
		t.Errorf("digest %s, before all that was refused it was %s", got, now)
	}
	harness.MustCommand(t, n, "snapshot", "restore", file)
	if got := digest(t, n); got != want {
		t.Errorf("digest %s after the restore of the good one, want %s", got, want)
	}
}

// checkRefused runs a snapshot command with an invalid file. It fails the test unless the command exits with code 1 and
// prints one line that names the file.
func checkRefused(t *testing.T, verb, path string) {
	t.Helper()
	code, stdout, stderr := harness.Run(t, "snapshot", verb, path)
	if code != 1 || stdout != "" || bytes.Count([]byte(stderr), []byte("\n")) != 1 || !bytes.Contains([]byte(stderr), []byte(path)) {
		t.Errorf("%s: exit code %d: %s%s", verb, code, stdout, stderr)
	}
}

// putSnapshot sends a snapshot to a server, like the command "snapshot restore". Unlike this command, it does not check
// the snapshot first, so that tests can send invalid ones.
func putSnapshot(ctx context.Context, t *testing.T, n *harness.Node, tables []byte) (status int, body string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodPut, "http://"+n.Admin+"/v1/snapshot?force=true", bytes.NewReader(tables))
	if err != nil {
		t.Fatal(err)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(text)
}

// TestDirectoryOfANewerBinary promises that a server does not start if a newer version has written a snapshot to its
// data directory in a new format. The server and the command "recover" print that a newer binary is needed. They do not
// change the directory, so that a newer binary can still use it.
func TestDirectoryOfANewerBinary(t *testing.T) {
	n := harness.StartNode(t, "newer-directory")
	harness.Put(t, n.Client, "before", "kept")
	n.Stop()
	if code, _, stderr := harness.Run(t, "recover", "--data-dir", n.DataDir(), "--yes"); code != 0 { // "recover" writes a snapshot of all data
		t.Fatal(stderr)
	}
	format := func(version uint32) {
		changeSnapshot(t, n, func(tables []byte) []byte { return withFormat(t, tables, version) })
	}
	format(2)
	harness.FailsToStart(t, n, "newer version", "use a newer namesrv")
	if code, _, stderr := harness.Run(t, "recover", "--data-dir", n.DataDir(), "--yes"); code != 1 || !bytes.Contains([]byte(stderr), []byte("use a newer namesrv")) {
		t.Errorf("recover: exit code %d: %s", code, stderr)
	}
	format(1)
	harness.Start(t, n)
	harness.CheckKept(t, n, "before")
}

// changeSnapshot changes the newest snapshot in the data directory of a stopped server, and corrects all checksums.
func changeSnapshot(t *testing.T, n *harness.Node, change func(tables []byte) []byte) {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(n.DataDir(), "snapshots", "*", "state.bin"))
	if err != nil || len(found) == 0 {
		t.Fatalf("no snapshot: %v", err)
	}
	file := found[len(found)-1]
	content, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	at := bytes.Index(content, []byte("namesrv tables")) - 3 // the snapshot begins three bytes before the text "namesrv tables"
	content = append(content[:at:at], change(content[at:])...)
	sum := crc64.New(crc64.MakeTable(crc64.ECMA))
	sum.Write(content)
	metaFile := filepath.Join(filepath.Dir(file), "meta.json")
	text, err := os.ReadFile(metaFile)
	if err != nil {
		t.Fatal(err)
	}
	meta := parseJSON[map[string]json.RawMessage](t, string(text))
	meta["CRC"] = json.RawMessage(`"` + base64.StdEncoding.EncodeToString(sum.Sum(nil)) + `"`)
	text, err = json.Marshal(meta)
	if err != nil {
		t.Fatal(err)
	}
	for path, content := range map[string][]byte{file: content, metaFile: text} {
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}
