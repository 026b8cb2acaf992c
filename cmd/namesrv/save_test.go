package main

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"namesrv/admin/api"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/fsm"
)

func TestBackupThroughStandardStreams(t *testing.T) {
	p := servePeer(t, "")
	p.uuid, p.snapshot = "u-1", tablesOf(t)
	for _, format := range []string{"table", "json"} {
		if got := runProgram(t, "snapshot", "save", "-", "-o", format); got.code != cliutil.ExitDone || got.stdout != string(p.snapshot) || !strings.Contains(got.stderr, "digest") {
			t.Errorf("save with -o %s: %+v", format, got)
		}
	}
	runProgram(t, "snapshot", "restore", "-").oneLine(t, cliutil.ExitFailed, "standard input is empty", "nothing was changed")
	var out bytes.Buffer
	for _, command := range []string{"inspect", "restore"} {
		if code := run(t.Context(), []string{"namesrv", "snapshot", command, "-"}, bytes.NewReader(p.snapshot), &out, &out); code != cliutil.ExitDone {
			t.Errorf("%s: exit code %d: %s", command, code, &out)
		}
	}
	if !bytes.Equal(p.restored, p.snapshot) {
		t.Error("the backup was not restored")
	}
	closed, err := os.Create(filepath.Join(t.TempDir(), "closed"))
	if err != nil {
		t.Fatal(err)
	}
	closed.Close()
	if code := run(t.Context(), []string{"namesrv", "snapshot", "save", "-"}, nil, closed, &out); code != cliutil.ExitFailed {
		t.Errorf("a failed write: exit code %d", code)
	}
	p.snapshot = p.snapshot[:len(p.snapshot)-1]
	runProgram(t, "snapshot", "save", "-").oneLine(t, cliutil.ExitFailed, "cut short")
}

func TestSaveKeepsTheNewestBackups(t *testing.T) {
	p := servePeer(t, "")
	p.uuid, p.snapshot = "u-1", tablesOf(t)
	dir := t.TempDir()
	foreign := []string{"2001-01-01T000000Z.save", "namesrv-2001-01-01T000000.5Z.save", "namesrv-2001-01-01T000000Z.save.gz", "namesrv-old.save"}
	dated := []string{"namesrv-2001-01-01T000000Z.save", "namesrv-2002-01-01T000000Z.save", "namesrv-2999-01-01T000000Z.save"}
	for _, name := range slices.Concat(foreign, dated) {
		if err := os.WriteFile(filepath.Join(dir, name), p.snapshot, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for name, data := range map[string][]byte{
		"namesrv-2000-01-01T000000Z.save": bytes.Replace(p.snapshot, []byte("u-1"), []byte("u-2"), 1),
		"namesrv-2003-01-01T000000Z.save": []byte("of an unknown cluster"),
	} {
		foreign = append(foreign, name)
		if err := os.WriteFile(filepath.Join(dir, name), data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	left := func() []string {
		paths, _ := filepath.Glob(filepath.Join(dir, "*"))
		return paths
	}
	before := left()
	runProgram(t, "snapshot", "save", dir, "--keep", "0").oneLine(t, cliutil.ExitUsage, "at least 1")
	runProgram(t, "snapshot", "save", filepath.Join(dir, foreign[0]), "--keep", "2").oneLine(t, cliutil.ExitUsage, "not a directory")
	p.err = api.ErrNoLeader
	runProgram(t, "snapshot", "save", dir, "--keep", "1").oneLine(t, cliutil.ExitNoLeader, "no leader")
	if !slices.Equal(left(), before) {
		t.Fatalf("after failures: %q", left())
	}
	p.err = nil
	got := runProgram(t, "snapshot", "save", dir, "--keep", "2")
	if got.code != cliutil.ExitDone {
		t.Fatalf("%+v", got)
	}
	want := []string{strings.Fields(got.stdout)[1]} // the new backup
	for _, name := range append(foreign, dated[1:]...) {
		want = append(want, filepath.Join(dir, name))
	}
	if slices.Sort(want); !slices.Equal(left(), want) {
		t.Errorf("left %q, want %q", left(), want)
	}
}

func TestSaveCreatesTheDirectory(t *testing.T) {
	p := servePeer(t, "")
	p.uuid, p.snapshot = "u-1", tablesOf(t)
	dir := filepath.Join(t.TempDir(), "backups", "nightly")
	got := runProgram(t, "snapshot", "save", dir, "--keep", "2")
	if saved, err := os.ReadDir(dir); got.code != cliutil.ExitDone || len(saved) != 1 {
		t.Errorf("%+v, files %v (%v)", got, saved, err)
	}
}

func TestKVThroughStandardStreams(t *testing.T) {
	p := servePeer(t, "")
	export := runProgram(t, "kv", "export", "-")
	if export.code != cliutil.ExitDone || export.stderr != "wrote 2 keys in 1 namespace\n" {
		t.Fatalf("%+v", export)
	}
	p.kv = map[string]map[string]string{}
	runProgram(t, "kv", "import", "-").oneLine(t, cliutil.ExitFailed, "standard input is empty", "nothing was changed")
	var out bytes.Buffer
	code := run(t.Context(), []string{"namesrv", "kv", "import", "-"}, strings.NewReader(export.stdout), &out, &out)
	if code != cliutil.ExitDone || len(p.kv["NS"]) != 2 {
		t.Errorf("exit code %d, keys %v: %s", code, p.kv, &out)
	}
}

func TestSaveOverwritesOnlyOwnBackups(t *testing.T) {
	p := servePeer(t, "")
	p.snapshot = tablesOf(t)
	var foreign bytes.Buffer
	if err := fsm.New().State().WriteSnapshot(&foreign, fsm.SnapshotOrigin{Cluster: "lost"}); err != nil {
		t.Fatal(err)
	}
	oldFormat, _ := format1Backups(t)
	for name, tc := range map[string]struct {
		content []byte
		refusal string
	}{
		"this cluster":    {tablesOf(t, fsm.PutKV("NS", "k", "older")), ""},
		"empty file":      {nil, ""},
		"another cluster": {foreign.Bytes(), `cluster "lost"`},
		"format 1":        {oldFormat, "not a backup of this cluster"},
		"newer format":    {withNewerFormat(t, foreign.Bytes()), "not a backup of this cluster"},
		"no backup":       {[]byte(enforcedPolicy), "not a backup of this cluster"},
	} {
		t.Run(name, func(t *testing.T) {
			file := writeFile(t, string(tc.content))
			got := runProgram(t, "snapshot", "save", file)
			if tc.refusal != "" {
				if kept, err := os.ReadFile(file); err != nil || !bytes.Equal(kept, tc.content) {
					t.Fatalf("the file was replaced: %v", err)
				}
				got.oneLine(t, cliutil.ExitFailed, file, tc.refusal, "--force")
				got = runProgram(t, "snapshot", "save", file, "--force")
			}
			if written, err := os.ReadFile(file); got.code != cliutil.ExitDone || !bytes.Equal(written, p.snapshot) {
				t.Errorf("the file was not replaced: %+v, %v", got, err)
			}
		})
	}
}
