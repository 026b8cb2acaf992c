package main

import (
	"bytes"
	"errors"
	"fmt"
	"go/format"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/descriptorpb"
)

// The first group of each pattern matches the text to replace.
var (
	moduleDirective = regexp.MustCompile(`(?m)^module (\S+)`)
	goPackageOption = regexp.MustCompile(`(?m)^option go_package = "([^";]+)`)
	rawDescriptor   = regexp.MustCompile(`(?m)^const file_\w+_rawDesc = ""((?: \+\r?\n\t".*")+)`)
)

// plan returns the new contents of all files below dir that change when the module gets the given path.
func plan(dir, path string) (map[string][]byte, error) {
	goMod, err := os.ReadFile(filepath.Join(dir, "go.mod"))
	if err != nil {
		return nil, err
	}
	current := moduleDirective.FindSubmatch(goMod)
	if current == nil {
		return nil, errors.New("go.mod has no module directive")
	}
	r := renaming{from: string(current[1]), to: path}
	edits := map[string][]byte{}
	err = filepath.WalkDir(dir, func(file string, entry fs.DirEntry, err error) error {
		if err != nil || file == dir {
			return err
		}
		if entry.IsDir() && isIgnored(entry.Name()) {
			return fs.SkipDir
		}
		convert := r.converterFor(entry.Name())
		if convert == nil || !entry.Type().IsRegular() {
			return nil
		}
		before, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		after, err := convert(before)
		if err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
		if !bytes.Equal(before, after) {
			edits[file] = after
		}
		return nil
	})
	return edits, err
}

// isIgnored reports whether the go command leaves a directory out of "./...".
func isIgnored(name string) bool {
	return name[0] == '.' || name[0] == '_' || name == "testdata" || name == "vendor"
}

// renaming holds the old and the new module path.
type renaming struct{ from, to string }

// path returns the new path of a package or nested module. Paths outside the module stay as they are.
func (r renaming) path(old string) string {
	if old == r.from || strings.HasPrefix(old, r.from+"/") {
		return r.to + old[len(r.from):]
	}
	return old
}

// converterFor returns the function that converts a file with this name, or nil if the file needs no conversion.
func (r renaming) converterFor(name string) func([]byte) ([]byte, error) {
	switch {
	case name == "go.mod":
		return func(text []byte) ([]byte, error) { return r.pathIn(text, moduleDirective), nil }
	case strings.HasSuffix(name, ".proto"):
		return func(text []byte) ([]byte, error) { return r.pathIn(text, goPackageOption), nil }
	case strings.HasSuffix(name, ".pb.go"):
		return r.generatedCode
	case strings.HasSuffix(name, ".go"):
		return r.imports
	}
	return nil
}

func (r renaming) pathIn(text []byte, pattern *regexp.Regexp) []byte {
	at := pattern.FindSubmatchIndex(text)
	if at == nil {
		return text
	}
	return splice(text, at[2], at[3], r.path(string(text[at[2]:at[3]])))
}

// imports leaves other strings alone, because file names such as "namesrv/raft" look like import paths.
func (r renaming) imports(text []byte) ([]byte, error) {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, "", text, parser.ImportsOnly)
	if err != nil {
		return nil, err
	}
	renamed := text
	for _, spec := range slices.Backward(file.Imports) { // backward, so that the remaining offsets stay valid
		old, _ := strconv.Unquote(spec.Path.Value) // the parser has checked it
		start := files.Position(spec.Path.Pos()).Offset
		renamed = splice(renamed, start, start+len(spec.Path.Value), strconv.Quote(r.path(old)))
	}
	if bytes.Equal(renamed, text) {
		return text, nil
	}
	return format.Source(renamed) // sorts the imports
}

// generatedCode produces what protoc-gen-go would, without needing protoc. The embedded descriptor holds go_package
// behind length prefixes, so replacing the text would corrupt it.
func (r renaming) generatedCode(text []byte) ([]byte, error) {
	at := rawDescriptor.FindSubmatchIndex(text)
	if at == nil {
		return nil, errors.New("found no descriptor in the generated code")
	}
	descriptor, err := parseDescriptor(string(text[at[2]:at[3]]))
	if err != nil {
		return nil, err
	}
	if old := descriptor.GetOptions().GetGoPackage(); old != "" {
		descriptor.Options.GoPackage = new(r.path(old))
	}
	raw, err := proto.MarshalOptions{Deterministic: true}.Marshal(descriptor)
	if err != nil {
		return nil, err
	}
	var literals strings.Builder
	for line := range bytes.SplitAfterSeq(raw, []byte("\n")) {
		fmt.Fprintf(&literals, " +\n\t%q", line)
	}
	return r.imports(splice(text, at[2], at[3], literals.String()))
}

// parseDescriptor decodes a sum of Go string literals, with one literal per line.
func parseDescriptor(literals string) (*descriptorpb.FileDescriptorProto, error) {
	var raw []byte
	for _, line := range strings.Split(literals, "\n")[1:] {
		part, err := strconv.Unquote(strings.Trim(line, "\t\r +"))
		if err != nil {
			return nil, err
		}
		raw = append(raw, part...)
	}
	descriptor := &descriptorpb.FileDescriptorProto{}
	return descriptor, proto.Unmarshal(raw, descriptor)
}

// splice returns a copy of text in which the bytes from start to end are replaced.
func splice(text []byte, start, end int, replacement string) []byte {
	return slices.Concat(text[:start], []byte(replacement), text[end:])
}
