package main

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"namesrv/admin/api"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/fsm"
)

// TestImportIsCheckedWhole promises that one invalid key in a file prevents the import of the whole file.
func TestImportIsCheckedWhole(t *testing.T) {
	tests := map[string]struct {
		file string
		want []string
	}{
		"empty object":   {`{}`, []string{`"configTable" object is missing`}},
		"another object": {`{"other":1}`, []string{`"configTable" object is missing`}},
		"no table":       {`{"configTable":null}`, []string{`"configTable" object is missing`}},
		"no UTF-8":       {"{\"configTable\":{\"A\":{\"k\":\"v\"},\"B\":{\"bad\":\"\xff\"}}}", []string{"UTF-8"}},
		"large value":    {`{"configTable":{"A":{"k":"v"},"B":{"big":"` + strings.Repeat("v", 4<<20) + `"}}}`, []string{`key "big" of namespace "B"`, "limit"}},
		"long key":       {`{"configTable":{"A":{"k":"v"},"B":{"` + strings.Repeat("k", 1<<16) + `":"v"}}}`, []string{`kkk" of namespace "B"`, "too long"}},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			p := servePeer(t, "")
			p.kv = map[string]map[string]string{}
			got := runProgram(t, "kv", "import", writeFile(t, tc.file))
			got.oneLine(t, cliutil.ExitFailed, append(tc.want, "nothing was changed")...)
			if strings.Contains(got.stderr, "again") || len(got.stderr) > 1000 {
				t.Errorf("%.2000s", got.stderr)
			}
			if diff := cmp.Diff(map[string]map[string]string{}, p.kv); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestImportSaysWhetherToTryAgain(t *testing.T) {
	file := writeFile(t, `{"configTable":{"NS":{"k":"v"}}}`)
	tests := map[string]struct {
		err   error
		code  int
		again bool
	}{
		"no leader": {api.ErrNoLeader, cliutil.ExitNoLeader, true},
		"refused":   {&api.Error{Kind: api.KindRefused, Message: "refused"}, cliutil.ExitFailed, false},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			servePeer(t, "").err = tc.err
			got := runProgram(t, "kv", "import", file)
			got.oneLine(t, tc.code, "0 of 1 key is stored", `key "k" of namespace "NS"`)
			if strings.Contains(got.stderr, "run the import again") != tc.again {
				t.Error(got.stderr)
			}
		})
	}
	runProgram(t, "kv", "import", "--timeout", "0s", file).oneLine(t, cliutil.ExitUsage, "--timeout")
}

// TestCheckKVKnowsTheLogLimit checks an entry whose key and value are each short enough, but are together too large for
// a log entry.
func TestCheckKVKnowsTheLogLimit(t *testing.T) {
	entry := api.KV{Namespace: "NS", Key: strings.Repeat("k", 1<<12), Value: strings.Repeat("v", fsm.MaxCommand-1<<12)}
	if err := checkKV(entry); err == nil || !strings.Contains(err.Error(), "its log entry") {
		t.Error(err)
	}
}

func TestImportWarnsAboutNulls(t *testing.T) {
	p := servePeer(t, "")
	p.kv = map[string]map[string]string{}
	file := writeFile(t, `{"configTable":{"NS":{"a":null, /* "x":null */ "null":"\":null", "b": /* unset */ null,}}}`)
	got := runProgram(t, "kv", "import", file)
	if got.code != 0 || len(p.kv["NS"]) != 1 || !strings.Contains(got.stderr, `skipping 2 null values: "a", "b"`) {
		t.Errorf("%+v, stored %v", got, p.kv)
	}
}
