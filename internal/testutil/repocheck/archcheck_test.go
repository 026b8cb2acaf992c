package repocheck

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"
)

var moduleDirective = regexp.MustCompile(`(?m)^module (\S+)`)

// check reads every Go file of a module and returns a message for each violation of the rules.
func check(tree fs.FS, rules []rule) ([]string, error) {
	goMod, err := fs.ReadFile(tree, "go.mod")
	if err != nil {
		return nil, err
	}
	c := &checker{module: found(moduleDirective, string(goMod))[0], rules: rules, documented: make(map[string]bool)}
	err = fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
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
	module     string
	rules      []rule
	problems   []string
	documented map[string]bool // whether a package has a package comment in doc.go, by folder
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
// longest path.
func (c *checker) ruleFor(dir string) (rule, bool) {
	var best rule
	found := false
	for _, r := range c.rules {
		if isWithin(dir, r.dir) && len(r.dir) >= len(best.dir) {
			best, found = r, true
		}
	}
	return best, found
}

// testUtilities holds the packages that are not part of the binary. Only tests and testFolders may import them.
const testUtilities = "internal/testutil"

var testFolders = []string{testUtilities, "test", "scripts"}

func (c *checker) imports(name string, file *ast.File, r rule) {
	dir := path.Dir(name)
	for _, spec := range file.Imports {
		imported := importPath(spec)
		dirInModule, ours := strings.CutPrefix(imported, c.module+"/")
		first, _, _ := strings.Cut(imported, "/")
		switch {
		case ours && isWithin(dirInModule, testUtilities) && !allowed(dir, testFolders):
			c.problem(name, "imports %s: only tests may use what helps tests", imported)
		case ours && isWithin(dirInModule, toolkit) && !allowed(name, toolkitUsers):
			c.problem(name, "imports %s: the toolkit may be imported only by %s", imported, listed(toolkitUsers))
		case ours && !isWithin(dirInModule, r.dir) && !allowed(dirInModule, r.packages):
			c.problem(name, "imports %s, but %s may use only %s of this module: %s", imported, r.dir, listed(r.packages), r.why)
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

// sampleGoMod is the go.mod of the made-up modules in the tests below.
var sampleGoMod = &fstest.MapFile{Data: []byte("module namesrv\n")}

// TestCheckFindsWhatIsWrong promises that the import and size checks detect violations. A check
// that never finds anything would go unnoticed.
func TestCheckFindsWhatIsWrong(t *testing.T) {
	const importsToolkit = "\n\nimport _ \"namesrv/internal/toolkit/web\"\n"
	long := "package fsm\n\nfunc f() {\n" + strings.Repeat("\t_ = 1\n", maxFunctionLines) + "}\n"
	tests := []struct {
		name, file, text string
		want             string // part of the expected message; "" if the check must find nothing
	}{
		{"a clean file", "fsm/a.go", "package fsm\n\nimport _ \"fmt\"\nimport _ \"namesrv/remoting/protocol\"\nimport _ \"namesrv/fsm/fsmpb\"\n", ""},
		{"cluster knows the tables", "cluster/a.go", "package cluster\n\nimport _ \"namesrv/fsm\"\n", "cluster/a.go: imports namesrv/fsm, but cluster may use only internal/util"},
		{"cluster knows the wire", "cluster/a.go", "package cluster\n\nimport _ \"namesrv/remoting/protocol\"\n", "imports namesrv/remoting/protocol"},
		{"cluster knows its user", "cluster/a.go", "package cluster\n\nimport _ \"namesrv/internal/nameserver\"\n", "imports namesrv/internal/nameserver"},
		{"cluster uses its clock", "cluster/a.go", "package cluster\n\nimport _ \"namesrv/cluster/liveness\"\n", ""},
		{"the disk knows membership", "cluster/disk/a.go", "package disk\n\nimport _ \"namesrv/cluster\"\n", "imports namesrv/cluster, but cluster/disk may use only"},
		{"connections know the members", "cluster/transport/a.go", "package transport\n\nimport _ \"namesrv/cluster\"\n", "cluster/transport/a.go: imports namesrv/cluster, but cluster/transport may use only cluster/clusterpb, internal/util/loglimit"},
		{"a helper knows a component", "internal/util/x/a.go", "package x\n\nimport _ \"namesrv/fsm\"\n", "helpers must not depend"},
		{"the tables know the time", "fsm/a.go", "package fsm\n\nimport clock \"time\"\n", "fsm/a.go: imports time, which fsm must not: applying the log must be deterministic"},
		{"the tables throw dice", "fsm/fsmpb/a.go", "package fsmpb\n\nimport _ \"math/rand/v2\"\n", "imports math/rand/v2"},
		{"the tables start work", "fsm/a.go", "package fsm\n\nfunc f() { go f() }\n", "fsm/a.go:3: starts a goroutine"},
		{"the wire takes a big library", "remoting/a.go", "package remoting\n\nimport _ \"github.com/hashicorp/raft\"\n", "imports github.com/hashicorp/raft"},
		{"the wire writes a log", "remoting/a.go", "package remoting\n\nimport _ \"github.com/hashicorp/go-hclog\"\n", ""},
		{"a look-alike module", "remoting/a.go", "package remoting\n\nimport _ \"github.com/hashicorp/go-hclog2\"\n", "go-hclog2"},
		{"the core uses the toolkit", "internal/tlsconf/a.go", "package tlsconf" + importsToolkit, "toolkit may be"},
		{"a second connection", "server/a.go", "package server" + importsToolkit, "toolkit may be imported only by"},
		{"the toolkit's connection", "server/toolkit.go", "package server" + importsToolkit, ""},
		{"a test is free", "fsm/a_test.go", "package fsm\n\nimport _ \"time\"\nimport _ \"namesrv/cluster\"\n", ""},
		{"help for tests in the program", "cmd/namesrv/a.go", "package main\n\nimport _ \"namesrv/internal/testutil/process\"\n", "only tests"},
		{"help for tests", "test/simulator/a.go", "package simulator\n\nimport _ \"namesrv/internal/testutil/process\"\n", ""},
		{"a library exits", "cluster/a.go", "package cluster\n\nimport \"os\"\n\nfunc f() { os.Exit(1) }\n", "calls os.Exit"},
		{"a library exits by another name", "cluster/a.go", "package cluster\n\nimport l \"log\"\n\nfunc f() { l.Fatalf(\"\") }\n", "calls log.Fatalf"},
		{"a program exits", "cmd/namesrv/a.go", "package main\n\nimport \"os\"\n\nfunc f() { os.Exit(1) }\n", ""},
		{"a new folder", "extra/a.go", "package extra\n", "folder without a rule"},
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
			tree["go.mod"] = sampleGoMod
			doc := path.Join(path.Dir(tc.file), "doc.go")
			tree[doc] = &fstest.MapFile{Data: []byte("// Package x is documented.\npackage " + packageOf(tc.text) + "\n")}
			problems, err := check(tree, rules)
			if err != nil {
				t.Fatal(err)
			}
			if tc.name == "a new folder" {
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
		"go.mod":         sampleGoMod,
		"fsm/a.go":       {Data: []byte("// Package fsm is documented elsewhere.\npackage fsm\n")},
		"cluster/doc.go": {Data: []byte("package cluster\n")},
		"server/doc.go":  {Data: []byte("// Package server is documented.\npackage server\n")},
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
