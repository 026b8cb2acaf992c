package main

import (
	"io/fs"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
)

const source = `package a

import (
	"fmt"

	"github.com/other/namesrv/fsm"
	tables "namesrv/fsm" // with a comment
	"namesrv2/fsm"
)

const dataDir = "namesrv/raft"
`

const renamedSource = `package a

import (
	"fmt"

	tables "example.com/team/ns/fsm" // with a comment
	"github.com/other/namesrv/fsm"
	"namesrv2/fsm"
)

const dataDir = "namesrv/raft"
`

func sampleModule() map[string]string {
	return map[string]string{
		"go.mod":          "module namesrv\n\ngo 1.27.0\n",
		"tools/go.mod":    "// Tools.\nmodule namesrv/tools\n",
		"a/a.go":          source,
		"a/a.proto":       "option go_package = \"namesrv/a\";\n",
		"a/testdata/a.go": source,
		"README.md":       "The data is in namesrv/raft.\n",
	}
}

func writeTree(t *testing.T, files map[string]string) string {
	t.Helper()
	tree, dir := fstest.MapFS{}, t.TempDir()
	for name, text := range files {
		tree[name] = &fstest.MapFile{Data: []byte(text)}
	}
	if err := os.CopyFS(dir, tree); err != nil {
		t.Fatal(err)
	}
	return dir
}

func checkTree(t *testing.T, dir string, want map[string]string) {
	t.Helper()
	for name, text := range want {
		got, err := fs.ReadFile(os.DirFS(dir), name)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(text, string(got)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestRenameChangesOnlyModulePaths(t *testing.T) {
	dir := writeTree(t, sampleModule())
	for _, step := range []struct {
		path    string
		changed int
	}{{"example.com/team", 4}, {"example.com/team/ns", 4}, {"example.com/team/ns", 0}} {
		if changed, err := setModule(dir, step.path); err != nil || changed != step.changed {
			t.Fatalf("%s: changed %d files, want %d: %v", step.path, changed, step.changed, err)
		}
	}
	want := sampleModule()
	want["go.mod"] = "module example.com/team/ns\n\ngo 1.27.0\n"
	want["tools/go.mod"] = "// Tools.\nmodule example.com/team/ns/tools\n"
	want["a/a.go"] = renamedSource
	want["a/a.proto"] = "option go_package = \"example.com/team/ns/a\";\n"
	checkTree(t, dir, want)
}

func TestInvalidPathChangesNothing(t *testing.T) {
	dir := writeTree(t, sampleModule())
	for path, want := range map[string]string{
		"":                        "domain name",
		"nameserver":              "domain name",
		"https://example.com/ns":  "without a scheme",
		"git@example.com:team/ns": "domain name",
		"Example.com/ns":          "lowercase",
		"example.com/ns/v2":       "version suffix",
		"example.com/internal/ns": "cannot import",
		"example.com/.ns":         "begin with a dot",
		"example.com/ns/":         "trailing slash",
		"example.com/ns@v1.5.0":   "invalid char",
		"example.com/name server": "invalid char",
	} {
		if _, err := setModule(dir, path); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want an error with %q", path, err, want)
		}
	}
	checkTree(t, dir, sampleModule())
}

func TestBrokenFileChangesNothing(t *testing.T) {
	for name, text := range map[string]string{"z/z.go": "package z\n\nimport (\n", "z/z.pb.go": "package z\n"} {
		files := sampleModule()
		files[name] = text
		dir := writeTree(t, files)
		if _, err := setModule(dir, example); err == nil || !strings.Contains(err.Error(), "nothing was changed") {
			t.Errorf("%s: got %v", name, err)
		}
		checkTree(t, dir, files)
	}
}

func TestGeneratedCodeKeepsAValidDescriptor(t *testing.T) {
	original, err := os.ReadFile("../../fsm/fsmpb/fsm.pb.go")
	if err != nil {
		t.Fatal(err)
	}
	goPackage := func(code []byte) string {
		descriptor, err := parseDescriptor(string(rawDescriptor.FindSubmatch(code)[1]))
		if err != nil {
			t.Fatal(err)
		}
		return descriptor.GetOptions().GetGoPackage()
	}
	module := strings.TrimSuffix(goPackage(original), "/fsm/fsmpb")
	long := "example.com/" + strings.Repeat("n", 128) // needs a second byte in both length prefixes
	renamed, err := renaming{from: module, to: long}.generatedCode(original)
	if err != nil {
		t.Fatal(err)
	}
	if got := goPackage(renamed); got != long+"/fsm/fsmpb" {
		t.Errorf("go_package is %s", got)
	}
	restored, err := renaming{from: long, to: module}.generatedCode(renamed)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(original), string(restored)); diff != "" {
		t.Errorf("renaming back differs from the output of protoc-gen-go (-want +got):\n%s", diff)
	}
}
