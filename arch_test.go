package namesrv_test

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"
)

// module is the path of this module in go.mod.
const module = "namesrv"

// Size limits for files and functions, in lines. Generated code may exceed both. Tests may exceed
// the limit for functions, because a table of test cases is long but easy to read.
const (
	maxFileLines     = 600
	maxFunctionLines = 80
)

// maxPackageFiles is the largest number of files in a package, without tests.
const maxPackageFiles = 35

// The entry "*" in the lists rule.rooms and rule.modules allows all imports.
const everything = "*"

// rule says what the packages in one folder may import. It also applies to subfolders without a
// rule of their own. Packages may always import from their own folder, and from the standard
// library except for the forbidden packages. Test files may import anything.
type rule struct {
	dir       string
	rooms     []string // folders of this module that may be imported
	modules   []string // path prefixes of other modules that may be imported
	forbidden []string // packages of the standard library that must not be imported, including their subpackages
	noGo      bool     // whether the packages must not start goroutines
	why       string
}

var (
	impure  = []string{"time", "net", "os", "math/rand", "crypto/rand", "log", "syscall"}
	outside = []string{"net", "os", "log", "syscall"}
	logging = "github.com/hashicorp/go-hclog"
	metrics = "github.com/prometheus/client_golang"
)

// rules defines the allowed imports between the packages of this module.
var rules = []rule{
	{
		dir: "remoting/protocol", forbidden: outside, noGo: true,
		why: "it is data only: frames, headers and bodies, without I/O, so that every other package can use and test it alone",
	},
	{
		dir: "remoting", rooms: []string{"remoting/protocol", "internal/loglimit", "internal/files", "internal/tlslimit"},
		modules: []string{logging, metrics, "github.com/pires/go-proxyproto", "golang.org/x/sync/semaphore", "golang.org/x/sys/unix"},
		why:     "it is the wire as a library and knows no word of a name server; its dependencies stay few and small",
	},
	{
		dir: "fsm/table", forbidden: impure, noGo: true,
		why: "it holds sorted collections of any values, and knows no topic or broker",
	},
	{
		dir: "fsm", rooms: []string{"remoting/protocol"}, forbidden: impure, noGo: true,
		modules: []string{"google.golang.org/protobuf"},
		why:     "it must compute the same tables from the same log on every peer: no clock, no chance, no I/O, no goroutine",
	},
	{
		dir: "access", rooms: []string{"remoting/protocol"}, modules: []string{"go.yaml.in/yaml/v3"}, forbidden: []string{"os", "log", "syscall"}, noGo: true,
		why: "it decides who may do what from its arguments alone, and knows no connection, file or table",
	},
	{
		dir: "findings", rooms: []string{"internal/settings"}, forbidden: []string{"os", "log", "syscall"}, noGo: true,
		why: "its rules are pure functions of a snapshot, so that each can be tested with a few lines",
	},
	{
		dir: "cluster/liveness", rooms: []string{"internal/awake"}, modules: []string{logging}, forbidden: []string{"net", "os", "syscall"},
		why: "it is a clock over opaque keys, in memory only",
	},
	{
		dir:       "cluster/disk",
		forbidden: []string{"net"},
		modules:   []string{logging, "github.com/hashicorp/raft", "github.com/hashicorp/raft-boltdb", "go.etcd.io/bbolt", "github.com/google/renameio"},
		why:       "it is the data directory of one peer: it knows files, and no network, membership or command line",
	},
	{
		dir: "cluster/peer", rooms: []string{"cluster/clusterpb", "internal/loglimit", "internal/tlslimit"},
		modules: []string{logging, "github.com/hashicorp/raft", "google.golang.org/protobuf"},
		why:     "it is the connections between members: it does not decide who is a member, and has no state on disk",
	},
	{
		dir: "cluster/machine", rooms: []string{"cluster/clusterpb"}, forbidden: []string{"net", "os", "syscall"}, noGo: true,
		modules: []string{logging, metrics, "github.com/hashicorp/raft", "google.golang.org/protobuf"},
		why:     "it applies the entries that it is given: it knows no network, no disk and no leader",
	},
	{
		dir: "cluster/repair", rooms: []string{"cluster/clusterpb", "cluster/disk", "cluster/machine", "internal/hostport"}, forbidden: []string{"net"}, noGo: true,
		modules: []string{logging, "github.com/hashicorp/raft"},
		why:     "it rewrites the data directory of a stopped member, and talks to no peer",
	},
	{
		dir: "cluster", rooms: []string{"internal"}, modules: []string{everything},
		why: "it moves opaque commands and hands back opaque results: it knows neither the tables nor the wire",
	},
	{
		dir: "nameserver/clients", rooms: []string{"nameserver/peerpb", "remoting", "fsm"}, modules: []string{"google.golang.org/protobuf"}, noGo: true,
		why: "it is a record in memory, which others fill and read",
	},
	{
		dir: "nameserver/peers", rooms: []string{"nameserver/peerpb"}, modules: []string{"google.golang.org/protobuf"},
		why: "it only sends messages and collects answers, so that nameserver and nameserver/controller can both use it",
	},
	{
		dir: "nameserver/answer", rooms: []string{"remoting", "cluster", "fsm/history", "internal/awake"}, modules: []string{"golang.org/x/sync"}, noGo: true,
		why: "all handlers use it, so it knows none of them, and not the tables",
	},
	{
		dir: "nameserver/store", rooms: []string{"nameserver/answer", "nameserver/peers", "remoting", "fsm", "cluster", "internal/membership"}, modules: []string{"golang.org/x/sync"}, noGo: true,
		why: "it reads and changes the tables for all handlers, and knows none of them",
	},
	{
		dir: "nameserver/routes", rooms: []string{"nameserver/answer", "nameserver/store", "nameserver/clients", "remoting", "fsm"}, noGo: true,
		why: "a route depends only on the tables, and not on who is connected",
	},
	{
		dir: "nameserver/presence", rooms: []string{"nameserver/answer", "nameserver/store", "nameserver/peers", "nameserver/peerpb", "remoting", "fsm", "cluster", "internal"},
		modules: []string{logging, "google.golang.org/protobuf", "golang.org/x/sync"},
		why:     "it answers no request, so that registrations and the controller can both use it",
	},
	{
		dir: "nameserver/register", rooms: []string{"nameserver/answer", "nameserver/store", "nameserver/presence", "nameserver/controller", "remoting", "fsm", "cluster", "internal/loglimit"},
		modules: []string{logging, "golang.org/x/sync"}, noGo: true,
		why: "it handles what brokers say about themselves, and knows nothing of routes, KV or settings",
	},
	{
		dir: "nameserver", rooms: []string{"access", "remoting", "fsm", "cluster", "internal"}, modules: []string{everything},
		why: "it is the only package that knows both the wire and the tables, and only server connects it to the rest",
	},
	{
		dir: "format1", rooms: []string{"fsm", "cluster"}, modules: []string{logging, "github.com/hashicorp/raft", "google.golang.org/protobuf"}, noGo: true,
		why: "it turns data of the first release into format 2 before anything runs; only server and cmd call it",
	},
	{
		dir: "admin/api", rooms: []string{"access", "fsm/history"}, forbidden: outside, noGo: true,
		why: "it is data only: what the handlers and the client exchange",
	},
	{
		dir: "admin/client", rooms: []string{"admin/api", "access", "findings", "internal/membership", "internal/settings"},
		why: "it knows a peer only by its HTTP API, and none of the handlers",
	},
	{
		dir: "admin/explain", rooms: []string{"admin/api", "findings", "fsm/history", "internal/visible"}, forbidden: outside, noGo: true,
		why: "it turns answers of the HTTP API into sentences, for the commands and the web pages alike",
	},
	{
		dir: "admin", rooms: []string{"access", "findings", "fsm/history", "internal"}, modules: []string{logging, metrics},
		why: "it declares what it asks for as interfaces of its own, so that it can be served and tested without a cluster",
	},
	{
		dir: "web", rooms: []string{"admin", "findings", "fsm", "remoting/protocol", "internal/membership", "internal/visible"}, forbidden: []string{"os", "log", "syscall"},
		modules: []string{"golang.org/x/sync"},
		why:     "it only shows what its Source offers: it changes nothing, and asks no other peer",
	},
	{
		dir: "server/config", rooms: []string{"access", "nameserver", "remoting/protocol", "internal/hostport", "internal/settings"},
		modules: []string{logging}, forbidden: outside, noGo: true,
		why: "it holds values and checks them, without files or ports",
	},
	{
		dir: "server/tlsconf", rooms: []string{"server/config", "cluster/secret", "findings", "remoting/gate", "internal"}, modules: []string{logging}, noGo: true,
		why: "it reads TLS settings and files, and knows no running peer",
	},
	{
		dir: "server/advice", rooms: []string{"cluster", "internal/settings"}, noGo: true,
		why: "it only adds words to errors",
	},
	{
		dir: "server/doctor", modules: []string{metrics},
		rooms: []string{"server/config", "server/tlsconf", "access", "admin/api", "cluster", "findings", "fsm", "nameserver", "remoting", "web", "internal"},
		why:   "it collects what package findings checks, and neither starts nor stops a peer",
	},
	{
		dir: "server/backend", noGo: true,
		rooms: []string{"server/advice", "server/config", "server/doctor", "access", "admin", "cluster", "findings", "format1", "fsm", "nameserver", "remoting/protocol", "web", "internal"},
		why:   "it adapts the parts of a peer to admin and web, and neither starts nor stops them",
	},
	{
		dir: "server", rooms: []string{"access", "nameserver", "admin", "web", "cluster", "findings", "format1", "fsm", "remoting", "internal"}, modules: []string{everything},
		why: "it runs a peer and knows no command line",
	},
	{
		dir: "internal/test", rooms: []string{everything}, modules: []string{everything},
		why: "it helps tests",
	},
	{
		dir: "internal", rooms: []string{"internal"}, modules: []string{everything},
		why: "helpers have one job each and know none of the main packages",
	},
	{
		dir: "systemtest", rooms: []string{"access", "internal", "remoting", "admin"}, modules: []string{everything},
		why: "it looks at the built program from outside",
	},
	{
		dir: "cmd/namesrv/internal/kit", rooms: []string{"admin", "internal", "remoting/gate", "server"}, modules: []string{"github.com/urfave/cli/v2"}, noGo: true,
		why: "it is what all commands share, and depends on none of them",
	},
	{
		dir: "cmd/namesrv/internal/serve", rooms: []string{"cmd/namesrv/internal/kit", "access", "internal", "nameserver", "remoting/protocol", "server"},
		modules: []string{logging, "github.com/urfave/cli/v2", "github.com/KimMachineGun/automemlimit"}, noGo: true,
		why: "it only turns flags into a config.Config, and leaves the running to server",
	},
	{dir: "cmd", rooms: []string{everything}, modules: []string{everything}, why: "it holds the commands, which may use every package"},
	{dir: "scripts", rooms: []string{everything}, modules: []string{everything}, why: "it holds programs for those who work on this one"},
}

func TestArchitecture(t *testing.T) {
	problems, err := check(os.DirFS("."), rules)
	if err != nil {
		t.Fatal(err)
	}
	for _, problem := range problems {
		t.Error(problem)
	}
}

// check reads every Go file below a folder and returns a message for each violation of the rules.
func check(tree fs.FS, rules []rule) ([]string, error) {
	c := &checker{rules: rules, documented: make(map[string]bool), files: make(map[string]int)}
	err := fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && name != "." && isSkipped(tree, name):
			return fs.SkipDir
		case entry.IsDir() || !strings.HasSuffix(name, ".go"):
			return nil
		}
		text, err := fs.ReadFile(tree, name)
		if err != nil {
			return err
		}
		return c.file(name, text)
	})
	for dir, documented := range c.documented {
		if !documented {
			c.problem(dir, "has no doc.go with a package comment: a reader starts there")
		}
	}
	slices.Sort(c.problems)
	return c.problems, err
}

// isSkipped returns true for folders that the checks ignore, because they contain no code of this
// module.
func isSkipped(tree fs.FS, dir string) bool {
	base := path.Base(dir)
	if strings.HasPrefix(base, ".") || strings.HasPrefix(base, "_") || base == "testdata" || base == "vendor" {
		return true
	}
	_, err := fs.Stat(tree, path.Join(dir, "go.mod"))
	return err == nil
}

type checker struct {
	rules      []rule
	problems   []string
	documented map[string]bool // whether a package has a package comment in doc.go, by folder
	files      map[string]int  // number of files without tests, by folder
}

func (c *checker) problem(where, format string, args ...any) {
	c.problems = append(c.problems, where+": "+fmt.Sprintf(format, args...))
}

func (c *checker) file(name string, text []byte) error {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, name, text, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	generated, isTest := ast.IsGenerated(file), strings.HasSuffix(name, "_test.go")
	if lines := strings.Count(string(text), "\n"); lines > maxFileLines && !generated {
		c.problem(name, "has %d lines, more than %d: split it by what it does", lines, maxFileLines)
	}
	if isTest {
		return nil
	}
	dir := path.Dir(name)
	c.documented[dir] = c.documented[dir] || path.Base(name) == "doc.go" && file.Doc != nil
	if c.files[dir]++; c.files[dir] == maxPackageFiles+1 {
		c.problem(dir, "has more than %d files: move a part of it to a package of its own", maxPackageFiles)
	}
	if !generated {
		c.functions(files, name, file)
	}
	c.findExits(name, file)
	r, ok := c.ruleFor(dir)
	if !ok {
		c.problem(name, "is in a folder without a rule: add one that says what it may import, and why")
		return nil
	}
	c.imports(name, file, r)
	if r.noGo {
		c.goroutines(files, name, file, r)
	}
	return nil
}

func (c *checker) functions(files *token.FileSet, name string, file *ast.File) {
	for _, declared := range file.Decls {
		function, ok := declared.(*ast.FuncDecl)
		if !ok {
			continue
		}
		lines := files.Position(function.End()).Line - files.Position(function.Pos()).Line + 1
		if lines > maxFunctionLines {
			c.problem(name, "function %s has %d lines, more than %d: split it", function.Name.Name, lines, maxFunctionLines)
		}
	}
}

// findExits finds calls that end the process, such as os.Exit, and adds a problem for each of them.
// Only packages with the name main may contain such calls.
func (c *checker) findExits(name string, file *ast.File) {
	if file.Name.Name == "main" {
		return
	}
	called := map[string]string{} // import path by local package name
	for _, spec := range file.Imports {
		if imported := importPath(spec); imported == "os" || imported == "log" {
			called[localName(spec)] = imported
		}
	}
	ast.Inspect(file, func(node ast.Node) bool {
		selector, ok := node.(*ast.SelectorExpr)
		if !ok {
			return true
		}
		from, _ := selector.X.(*ast.Ident)
		if from == nil {
			return true
		}
		call := called[from.Name] + "." + selector.Sel.Name
		if call == "os.Exit" || strings.HasPrefix(call, "log.Fatal") {
			c.problem(name, "calls %s: only a program in cmd ends the process, after it has closed everything; return an error", call)
		}
		return true
	})
}

func (c *checker) goroutines(files *token.FileSet, name string, file *ast.File, r rule) {
	ast.Inspect(file, func(node ast.Node) bool {
		if statement, ok := node.(*ast.GoStmt); ok {
			c.problem(fmt.Sprintf("%s:%d", name, files.Position(statement.Pos()).Line), "starts a goroutine, but %s", r.why)
		}
		return true
	})
}

// ruleFor returns the rule for a folder. If several rules match, it returns the one with the
// longest path. A rule for internal/test also covers folders such as internal/testcluster.
func (c *checker) ruleFor(dir string) (rule, bool) {
	var best rule
	found := false
	for _, r := range c.rules {
		if (isWithin(dir, r.dir) || r.dir == "internal/test" && testHelper(dir)) && len(r.dir) >= len(best.dir) {
			best, found = r, true
		}
	}
	return best, found
}

func testHelper(dir string) bool { return strings.HasPrefix(dir, "internal/test") }

func (c *checker) imports(name string, file *ast.File, r rule) {
	dir := path.Dir(name)
	for _, spec := range file.Imports {
		imported := importPath(spec)
		room, ours := strings.CutPrefix(imported, module+"/")
		first, _, _ := strings.Cut(imported, "/")
		switch {
		case ours && testHelper(room) && !testHelper(dir):
			c.problem(name, "imports %s: only tests may use what helps tests", imported)
		case ours && !isWithin(room, r.dir) && !allowed(room, r.rooms):
			c.problem(name, "imports %s, but %s may use only %s of this module: %s", imported, r.dir, listed(r.rooms), r.why)
		case !ours && strings.Contains(first, ".") && !allowed(imported, r.modules):
			c.problem(name, "imports %s, but %s may use only %s of other modules: %s", imported, r.dir, listed(r.modules), r.why)
		case !ours && allowed(imported, r.forbidden) && imported != "net/netip": // net/netip is always allowed, because it only parses and formats IP addresses
			c.problem(name, "imports %s, which %s must not: %s", imported, r.dir, r.why)
		}
	}
}

// isWithin reports whether a path is equal to parent or below it.
func isWithin(name, parent string) bool {
	return name == parent || strings.HasPrefix(name, parent+"/")
}

func allowed(name string, list []string) bool {
	return slices.ContainsFunc(list, func(entry string) bool { return entry == everything || isWithin(name, entry) })
}

func listed(list []string) string {
	if len(list) == 0 {
		return "nothing"
	}
	return strings.Join(list, ", ")
}

func importPath(spec *ast.ImportSpec) string {
	imported, err := strconv.Unquote(spec.Path.Value)
	if err != nil {
		panic("the parser let an unquoted import pass: " + spec.Path.Value)
	}
	return imported
}

func localName(spec *ast.ImportSpec) string {
	if spec.Name != nil {
		return spec.Name.Name
	}
	return path.Base(importPath(spec))
}

// TestCheckFindsWhatIsWrong promises that the import and size checks detect violations. A check
// that never finds anything would go unnoticed.
func TestCheckFindsWhatIsWrong(t *testing.T) {
	long := "package fsm\n\nfunc f() {\n" + strings.Repeat("\t_ = 1\n", maxFunctionLines) + "}\n"
	tests := []struct {
		name, file, text string
		want             string // part of the expected message; "" if the check must find nothing
	}{
		{"a clean file", "fsm/a.go", "package fsm\n\nimport _ \"fmt\"\nimport _ \"namesrv/remoting/protocol\"\nimport _ \"namesrv/fsm/fsmpb\"\n", ""},
		{"cluster knows the tables", "cluster/a.go", "package cluster\n\nimport _ \"namesrv/fsm\"\n", "cluster/a.go: imports namesrv/fsm, but cluster may use only internal"},
		{"cluster knows the wire", "cluster/a.go", "package cluster\n\nimport _ \"namesrv/remoting/protocol\"\n", "imports namesrv/remoting/protocol"},
		{"cluster knows its user", "cluster/a.go", "package cluster\n\nimport _ \"namesrv/nameserver\"\n", "imports namesrv/nameserver"},
		{"cluster uses its clock", "cluster/a.go", "package cluster\n\nimport _ \"namesrv/cluster/liveness\"\n", ""},
		{"the disk knows membership", "cluster/disk/a.go", "package disk\n\nimport _ \"namesrv/cluster\"\n", "imports namesrv/cluster, but cluster/disk may use only"},
		{"connections know the members", "cluster/peer/a.go", "package peer\n\nimport _ \"namesrv/cluster\"\n", "cluster/peer/a.go: imports namesrv/cluster, but cluster/peer may use only cluster/clusterpb, internal/loglimit"},
		{"a helper knows a room", "internal/x/a.go", "package x\n\nimport _ \"namesrv/fsm\"\n", "helpers have one job"},
		{"the tables know the time", "fsm/a.go", "package fsm\n\nimport clock \"time\"\n", "fsm/a.go: imports time, which fsm must not: it must compute the same tables"},
		{"the tables throw dice", "fsm/fsmpb/a.go", "package fsmpb\n\nimport _ \"math/rand/v2\"\n", "imports math/rand/v2"},
		{"the tables start work", "fsm/a.go", "package fsm\n\nfunc f() { go f() }\n", "fsm/a.go:3: starts a goroutine"},
		{"the wire takes a big library", "remoting/a.go", "package remoting\n\nimport _ \"github.com/hashicorp/raft\"\n", "imports github.com/hashicorp/raft"},
		{"the wire writes a log", "remoting/a.go", "package remoting\n\nimport _ \"github.com/hashicorp/go-hclog\"\n", ""},
		{"a look-alike module", "remoting/a.go", "package remoting\n\nimport _ \"github.com/hashicorp/go-hclog2\"\n", "go-hclog2"},
		{"a test is free", "fsm/a_test.go", "package fsm\n\nimport _ \"time\"\nimport _ \"namesrv/cluster\"\n", ""},
		{"help for tests in the program", "cmd/namesrv/a.go", "package main\n\nimport _ \"namesrv/internal/testcluster\"\n", "only tests"},
		{"help for tests", "internal/testcluster/a.go", "package testcluster\n\nimport _ \"namesrv/cluster\"\n", ""},
		{"a library exits", "cluster/a.go", "package cluster\n\nimport \"os\"\n\nfunc f() { os.Exit(1) }\n", "calls os.Exit"},
		{"a library exits by another name", "cluster/a.go", "package cluster\n\nimport l \"log\"\n\nfunc f() { l.Fatalf(\"\") }\n", "calls log.Fatalf"},
		{"a program exits", "cmd/namesrv/a.go", "package main\n\nimport \"os\"\n\nfunc f() { os.Exit(1) }\n", ""},
		{"a new room", "extra/a.go", "package extra\n", "folder without a rule"},
		{"a long file", "fsm/a.go", "package fsm\n" + strings.Repeat("\n", maxFileLines), "has 601 lines"},
		{"a long test", "fsm/a_test.go", "package fsm\n" + strings.Repeat("\n", maxFileLines), "has 601 lines"},
		{"a long function", "fsm/a.go", long, "function f has 82 lines"},
		{"generated code", "fsm/a.pb.go", "// Code generated by protoc-gen-go. DO NOT EDIT.\n\n" + long + strings.Repeat("\n", maxFileLines), ""},
		{"another module", "tools/a.go", "package tools\n", ""},
		{"data of a test", "fsm/testdata/a.go", "package broken\n\nimport _ \"time\"\n", ""},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			tree := fstest.MapFS{tc.file: {Data: []byte(tc.text)}, "tools/go.mod": {Data: []byte("module tools\n")}}
			doc := path.Join(path.Dir(tc.file), "doc.go")
			tree[doc] = &fstest.MapFile{Data: []byte("// Package x is documented.\npackage " + packageOf(tc.text) + "\n")}
			problems, err := check(tree, rules)
			if err != nil {
				t.Fatal(err)
			}
			if tc.name == "a new room" {
				problems = problems[:1] // the check also reports the doc.go that this test adds to the folder
			}
			switch {
			case tc.want == "" && len(problems) > 0:
				t.Errorf("found in a clean tree: %q", problems)
			case tc.want != "" && (len(problems) != 1 || !strings.Contains(problems[0], tc.want)):
				t.Errorf("found %q, want one problem with %q", problems, tc.want)
			}
		})
	}
}

func TestCheckAsksForDocumentation(t *testing.T) {
	tree := fstest.MapFS{
		"fsm/a.go":       {Data: []byte("// Package fsm is documented elsewhere.\npackage fsm\n")},
		"cluster/doc.go": {Data: []byte("package cluster\n")},
		"admin/doc.go":   {Data: []byte("// Package admin is documented.\npackage admin\n")},
	}
	problems, err := check(tree, rules)
	if err != nil {
		t.Fatal(err)
	}
	if len(problems) != 2 || !strings.HasPrefix(problems[0], "cluster: has no doc.go") || !strings.HasPrefix(problems[1], "fsm: has no doc.go") {
		t.Errorf("found %q", problems)
	}
}

// packageOf returns the package clause in the text of a Go file, without the word "package".
func packageOf(text string) string {
	_, after, _ := strings.Cut("\n"+text, "\npackage ")
	name, _, _ := strings.Cut(after, "\n")
	return name
}
