package server

import (
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// module is the path in go.mod, which scripts/set-module can change.
var module = strings.TrimSuffix(reflect.TypeFor[Recovery]().PkgPath(), "/server")

// stablePackages are those whose exported API docs/reference/upgrades.md promises to keep.
var stablePackages = []string{module + "/admin/api", module + "/admin/client"}

func TestImportDoesNotExposeProfiles(t *testing.T) {
	if _, pattern := http.DefaultServeMux.Handler(httptest.NewRequest("GET", "/debug/pprof/", nil)); pattern != "" {
		t.Errorf("http.DefaultServeMux serves %s", pattern)
	}
}

var outsideCaller = `package caller

import (
	"context"

	"` + module + `/admin/client"
	"` + module + `/server"
	"` + module + `/server/config"
)

func Run(ctx context.Context) error {
	cfg := &config.Config{NodeID: "ns1", BootstrapExpect: config.Standalone, Storage: config.Temporary}
	cfg.Listen.Host, cfg.Listen.Port = "127.0.0.1", 9876
	return server.Run(ctx, cfg)
}

func Join(ctx context.Context, c *client.Client) (client.Change, error) {
	return c.Join(ctx, client.JoinRequest{ID: "n4", Address: "ns4:9875"})
}
`

func TestCallerOutsideTheModuleCompiles(t *testing.T) {
	root, err := filepath.Abs("..")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "caller.go"), []byte(outsideCaller), 0o600); err != nil {
		t.Fatal(err)
	}
	runGo(t, dir, "mod", "init", "example.com/caller")
	t.Setenv("GOWORK", filepath.Join(dir, "go.work"))
	runGo(t, dir, "work", "init", ".", root)
	runGo(t, dir, "build", ".")
}

func TestStableAPIHasOnlyImportableTypes(t *testing.T) {
	exports := map[string]string{}
	list := append([]string{"list", "-export", "-f", "{{.ImportPath}} {{.Export}}"}, stablePackages...)
	for line := range strings.Lines(runGo(t, ".", list...)) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		exports[path] = file
	}
	compiled := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) {
		return os.Open(exports[path])
	})
	used, hasName := usedTypes{}, map[types.Type]bool{}
	for _, path := range stablePackages {
		pkg, err := compiled.Import(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range pkg.Scope().Names() {
			object := pkg.Scope().Lookup(name)
			used.addExported(object, path)
			if _, isType := object.(*types.TypeName); isType && object.Exported() {
				hasName[types.Unalias(object.Type())] = true
			}
		}
	}
	for named, user := range used {
		isInternal := slices.Contains(strings.Split(named.Obj().Pkg().Path(), "/"), "internal")
		if isInternal && !hasName[named] {
			t.Errorf("%s uses %s, which other modules cannot import: add an alias", user, named)
		}
	}
}

// usedTypes maps each of this module's types that an API exposes to one place that uses it.
type usedTypes map[*types.Named]string

func (u usedTypes) addExported(object types.Object, parent string) {
	if object.Exported() {
		u.add(object.Type(), parent+"."+object.Name())
	}
}

func (u usedTypes) add(t types.Type, user string) {
	switch t := types.Unalias(t).(type) {
	case *types.Named:
		for argument := range t.TypeArgs().Types() {
			u.add(argument, user)
		}
		if u[t] != "" || !strings.HasPrefix(t.String(), module+"/") {
			return
		}
		u[t] = user
		u.add(t.Underlying(), user)
		for method := range types.NewMethodSet(types.NewPointer(t)).Methods() {
			u.addExported(method.Obj(), user)
		}
	case *types.Struct:
		for field := range t.Fields() {
			u.addExported(field, user)
		}
	case *types.Interface:
		for method := range t.Methods() {
			u.addExported(method, user)
		}
	case *types.Signature:
		u.add(t.Params(), user)
		u.add(t.Results(), user)
	case *types.Tuple:
		for variable := range t.Variables() {
			u.add(variable.Type(), user)
		}
	case *types.Map:
		u.add(t.Key(), user)
		u.add(t.Elem(), user)
	case interface{ Elem() types.Type }:
		u.add(t.Elem(), user)
	}
}

func runGo(t *testing.T, dir string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", args...)
	cmd.Dir, cmd.Stderr = dir, t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v", cmd, err)
	}
	return string(out)
}
