package fieldnames

import (
	"cmp"
	"encoding"
	"encoding/json"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// Check compares the encoded fields of the roots with the file testdata/FORMAT-fields.txt, which has a line for each
// path. The format is "json" or "yaml". The roots are values of the types to check, by the label that starts their paths.
// Check also fails if a field has no name in its tag, or has an interface type.
func Check(t testing.TB, format string, roots map[string]any) {
	t.Helper()
	w := walker{format: format}
	for label, root := range roots {
		w.walk(label, reflect.TypeOf(root), "")
	}
	for _, problem := range w.problems {
		t.Error(problem)
	}

	file := "testdata/" + format + "-fields.txt"
	text, err := os.ReadFile(file)
	if err != nil {
		t.Error(err)
	}
	pinned := strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' || r == '\r' })
	if gone := difference(pinned, w.lines); gone != "" {
		t.Errorf("these fields of %s are no longer encoded, which breaks their readers:\n%s", file, gone)
	}
	if added := difference(w.lines, pinned); added != "" {
		t.Errorf("add these lines to %s if the fields are new:\n%s", file, added)
	}
}

// difference returns the lines of a that are not in b, sorted and joined.
func difference(a, b []string) string {
	only := slices.DeleteFunc(slices.Clone(a), func(line string) bool { return slices.Contains(b, line) })
	slices.Sort(only)
	return strings.Join(slices.Compact(only), "\n")
}

type walker struct {
	format   string
	parents  []reflect.Type // the structs that contain the current path
	lines    []string       // a path, and the options of its tag
	problems []string
}

func (w *walker) walk(path string, t reflect.Type, options string) {
	isList := t.Kind() == reflect.Slice || t.Kind() == reflect.Array
	switch {
	case t.Kind() == reflect.Pointer:
		w.walk(path, t.Elem(), options)
	case t.Kind() == reflect.Interface:
		w.problems = append(w.problems, path+" has an interface type, whose fields cannot be checked")
	case isOpaque(t) || slices.Contains(w.parents, t):
		w.add(path, options)
	case isList && t.Elem().Kind() != reflect.Uint8:
		w.walk(path+"[]", t.Elem(), options)
	case t.Kind() == reflect.Map:
		w.walk(path+"{}", t.Elem(), options)
	case t.Kind() == reflect.Struct:
		if options != "" {
			w.add(path, options)
		}
		w.walkFields(path, t)
	default:
		w.add(path, options)
	}
}

func (w *walker) add(path, options string) {
	w.lines = append(w.lines, strings.TrimSpace(path+" "+options))
}

func (w *walker) walkFields(path string, t reflect.Type) {
	w.parents = append(w.parents, t)
	for field := range t.Fields() {
		tag := field.Tag.Get(w.format)
		name, options, _ := strings.Cut(tag, ",")
		embedsStruct := field.Anonymous && isStruct(field.Type)
		isEncoded := tag != "-" && (field.IsExported() || embedsStruct)
		if !isEncoded {
			continue
		}
		if isInlined := embedsStruct && name == "" && w.format == "json"; isInlined {
			w.walk(path, field.Type, "")
			continue
		}
		if name == "" && !isThirdParty(t) {
			w.problems = append(w.problems, path+"."+field.Name+" needs a name in its "+w.format+" tag")
		}
		w.walk(path+"."+cmp.Or(name, field.Name), field.Type, options)
	}
	w.parents = w.parents[:len(w.parents)-1]
}

func isStruct(t reflect.Type) bool {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	return t.Kind() == reflect.Struct
}

// isOpaque reports whether a type encodes itself without regard to its fields. A struct of this module with a
// MarshalJSON method does not count, because such a method usually encodes the tagged fields.
func isOpaque(t reflect.Type) bool {
	methods := reflect.PointerTo(t)
	if methods.Implements(reflect.TypeFor[encoding.TextMarshaler]()) {
		return true
	}
	return methods.Implements(reflect.TypeFor[json.Marshaler]()) && t.Kind() != reflect.Struct
}

// isThirdParty reports whether a type belongs to a dependency, whose fields we can neither tag nor rename.
func isThirdParty(t reflect.Type) bool {
	host, _, _ := strings.Cut(t.PkgPath(), "/")
	return strings.Contains(host, ".")
}
