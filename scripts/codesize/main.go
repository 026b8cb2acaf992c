package main

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/scanner"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"
)

const (
	longFunction = 40 // functions with more lines than this are listed
	largestTypes = 5
)

func main() {
	tree := newTree()
	if err := filepath.WalkDir(".", tree.visit); err != nil {
		fmt.Fprintln(os.Stderr, "codesize:", err)
		os.Exit(1)
	}
	tree.print()
}

// pkg contains the size of one package. Tests and generated code do not count.
type pkg struct {
	dir          string
	files, lines int
}

// typ contains the size of one declared type. The number of fields is 0 if the type is not a struct.
type typ struct {
	name            string
	fields, methods int
}

func (t *typ) size() int { return t.fields + t.methods }

type tree struct {
	files *token.FileSet
	pkgs  map[string]*pkg
	types map[string]*typ // size of each type, by folder and type name
	long  []string
}

func newTree() *tree {
	return &tree{files: token.NewFileSet(), pkgs: map[string]*pkg{}, types: map[string]*typ{}}
}

func (t *tree) visit(name string, entry fs.DirEntry, err error) error {
	switch {
	case err != nil:
		return err
	case entry.IsDir() && name != "." && (strings.HasPrefix(entry.Name(), ".") || entry.Name() == "testdata"):
		return fs.SkipDir
	case entry.IsDir() || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go"):
		return nil
	}
	text, err := os.ReadFile(name)
	if err != nil {
		return err
	}
	file, err := parser.ParseFile(t.files, name, text, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil || ast.IsGenerated(file) {
		return err
	}
	dir := path.Dir(filepath.ToSlash(name))
	if t.pkgs[dir] == nil {
		t.pkgs[dir] = &pkg{dir: dir}
	}
	t.pkgs[dir].files++
	t.pkgs[dir].lines += codeLines(text)
	for _, declared := range file.Decls {
		t.declaration(dir, declared)
	}
	return nil
}

// codeLines counts the lines of Go code in a file, without blank lines and comments.
func codeLines(text []byte) int {
	files := token.NewFileSet()
	file := files.AddFile("", -1, len(text))
	var s scanner.Scanner
	s.Init(file, text, nil, 0) // in mode 0, the scanner skips comments
	lines := map[int]bool{}
	for {
		pos, tok, literal := s.Scan()
		if tok == token.EOF {
			return len(lines)
		}
		if tok == token.SEMICOLON && literal == "\n" {
			continue // a semicolon that the scanner inserted at the end of a line
		}
		first := file.Line(pos)
		for i := range strings.Count(literal, "\n") + 1 {
			lines[first+i] = true
		}
	}
}

func (t *tree) declaration(dir string, declared ast.Decl) {
	switch d := declared.(type) {
	case *ast.FuncDecl:
		if d.Recv != nil {
			t.typeNamed(dir, receiver(d.Recv.List[0].Type)).methods++
		}
		begin, end := t.files.Position(d.Pos()), t.files.Position(d.End())
		if n := end.Line - begin.Line + 1; n > longFunction {
			t.long = append(t.long, fmt.Sprintf("%s:%d %s (%d lines)", filepath.ToSlash(begin.Filename), begin.Line, d.Name.Name, n))
		}
	case *ast.GenDecl:
		for _, spec := range d.Specs {
			named, _ := spec.(*ast.TypeSpec)
			if named == nil {
				continue
			}
			if s, ok := named.Type.(*ast.StructType); ok {
				t.typeNamed(dir, named.Name.Name).fields = s.Fields.NumFields()
			}
		}
	}
}

func (t *tree) typeNamed(dir, name string) *typ {
	key := dir + "." + name
	if t.types[key] == nil {
		t.types[key] = &typ{name: key}
	}
	return t.types[key]
}

// receiver returns the name of a method's receiver type without pointer and type parameters.
func receiver(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.StarExpr:
		return receiver(e.X)
	case *ast.IndexExpr:
		return receiver(e.X)
	case *ast.IndexListExpr:
		return receiver(e.X)
	case *ast.Ident:
		return e.Name
	}
	return "?"
}

func (t *tree) print() {
	out := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	defer out.Flush()
	fmt.Fprintln(out, "PACKAGE\tFILES\tLINES")
	product := 0
	for _, dir := range sortedKeys(t.pkgs) {
		p := t.pkgs[dir]
		fmt.Fprintf(out, "%s\t%d\t%d\n", p.dir, p.files, p.lines)
		if isProduct(dir) {
			product += p.lines
		}
	}
	fmt.Fprintf(out, "product code\t\t%d\n", product)
	fmt.Fprintln(out, "\nLARGEST TYPES\tMETHODS\tFIELDS")
	types := make([]*typ, 0, len(t.types))
	for _, key := range sortedKeys(t.types) {
		types = append(types, t.types[key])
	}
	slices.SortStableFunc(types, func(a, b *typ) int { return cmp.Compare(b.size(), a.size()) })
	for _, large := range types[:min(largestTypes, len(types))] {
		fmt.Fprintf(out, "%s\t%d\t%d\n", large.name, large.methods, large.fields)
	}
	fmt.Fprintf(out, "\nFUNCTIONS OVER %d LINES: %d\n", longFunction, len(t.long))
	for _, line := range t.long {
		fmt.Fprintln(out, line)
	}
}

// isProduct reports whether a folder contains code of the name server itself. Other folders contain tests or tools for
// developers.
func isProduct(dir string) bool {
	for _, other := range []string{"systemtest", "simulator", "scripts", "tools", "internal/testutil"} {
		if dir == other || strings.HasPrefix(dir, other+"/") {
			return false
		}
	}
	return true
}

func sortedKeys[V any](m map[string]V) []string {
	keys := make([]string, 0, len(m))
	for key := range m {
		keys = append(keys, key)
	}
	slices.Sort(keys)
	return keys
}
