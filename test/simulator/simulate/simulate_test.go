package main

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"namesrv/test/simulator"
)

func TestInvalidOptions(t *testing.T) {
	for args, want := range map[string]string{
		"":                   "specify a duration",
		"--seed 0":           "specify a duration",
		"5":                  `invalid duration "5"`,
		"5m --log":           `unexpected argument "--log"`,
		"--runs -1":          `invalid value "-1"`,
		"--runs 3 --log":     "only to a single run",
		"--runs 3 --order 1": "--order requires --seed",
	} {
		if _, err := parseOptions(strings.Fields(args)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", args, err, want)
		}
	}
}

func TestReportedCommandSelectsTheSameRun(t *testing.T) {
	runs := slices.Collect(options{first: run{seed: 42}, runs: 2}.selectedRuns)
	if !slices.Equal(runs, []run{{42, 0}, {42, 1}}) {
		t.Fatalf("got %v, want two orders of one seed", runs)
	}
	for _, r := range runs {
		if o, err := parseOptions(strings.Fields(r.String())[1:]); err != nil || o != (options{first: r}) {
			t.Errorf("%v: got %+v, %v", r, o, err)
		}
	}
}

func TestViolationsAndCrashesFailTheSearch(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	var out strings.Builder
	tally := newTally(&out)
	tally.add(run{seed: 1}, simulator.Result{}, nil)
	tally.add(run{seed: 2}, simulator.Result{Failure: &simulator.Failure{What: "stale read"}}, nil)
	tally.add(run{seed: 3}, simulator.Result{}, errors.New("panic"))
	if err := tally.summarize(true); err == nil || err.Error() != "2 of 3 runs failed" {
		t.Errorf("got %v, want two failures", err)
	}
	for _, want := range []string{"stale read", "the whole timeline: ", "--seed 2\n", "panic", "--seed 3\n"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q is missing from:\n%s", want, &out)
		}
	}
}

func TestOverlay(t *testing.T) {
	goroot, dir := t.TempDir(), t.TempDir()
	original := filepath.Join(goroot, "src", "a.go")
	if err := errors.Join(os.Mkdir(filepath.Dir(original), 0o700), os.WriteFile(original, []byte("x y y"), 0o600)); err != nil {
		t.Fatal(err)
	}
	_, err := writeOverlay(dir, goroot, []edit{insertBefore("a.go", "x", "<"), insertAfter("a.go", "x", ">")})
	if edited, _ := os.ReadFile(filepath.Join(dir, "a.go")); err != nil || string(edited) != "<x> y y" {
		t.Errorf("got %q, %v, want both edits", edited, err)
	}
	for _, e := range []edit{replace("a.go", "y", ""), replace("a.go", "<", ""), replace("b.go", "x", "")} {
		if _, err := writeOverlay(dir, goroot, []edit{e}); err == nil || !strings.Contains(err.Error(), e.file) {
			t.Errorf("%+v: got %v, want an error that names the file", e, err)
		}
	}
}
