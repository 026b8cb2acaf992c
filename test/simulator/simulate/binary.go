package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"time"

	"namesrv/test/simulator"
)

// runTimeout ends a run in which a goroutine spins. A seed normally takes seconds.
const runTimeout = 15 * time.Minute

// binary is the simulator's test binary.
type binary struct {
	dir     string // holds the binary and the results of its runs
	isExact bool
}

func (b binary) path() string { return filepath.Join(b.dir, "simulator.test") }

// build compiles the simulator into dir. If the edits do not fit the toolchain, it prints a warning and uses the
// ordinary runtime.
func build(ctx context.Context, dir string, edits []edit, warnings io.Writer) (binary, error) {
	b := binary{dir: dir}
	goroot, err := runGo(ctx, "env", "GOROOT")
	if err != nil {
		return b, err
	}
	overlay, inexact := writeOverlay(dir, goroot, edits)
	if inexact == nil {
		inexact = b.compile(ctx, overlay)
	}
	if b.isExact = inexact == nil; b.isExact {
		return b, nil
	}
	if err := b.compile(ctx, ""); err != nil {
		return b, err
	}
	fmt.Fprintf(warnings, "warning: running without exact replay: %v\n", inexact)
	return b, nil
}

func (b binary) compile(ctx context.Context, overlay string) error {
	importPath := reflect.TypeFor[simulator.Result]().PkgPath()
	_, err := runGo(ctx, "test", "-c", "-vet=off", "-overlay="+overlay, "-o", b.path(), importPath)
	return err
}

func runGo(ctx context.Context, args ...string) (string, error) {
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("go %s: %w\n%s", args[0], err, &stderr)
	}
	return strings.TrimSpace(string(out)), nil
}

// execute performs a run in a new process, and passes the flags on to it.
func (b binary) execute(ctx context.Context, r run, output io.Writer, flags ...string) error {
	ctx, cancel := context.WithTimeout(ctx, runTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, b.path(), "-test.run=^TestSeed$", fmt.Sprint("--seed=", r.seed))
	cmd.Args = append(cmd.Args, flags...)
	cmd.Stdout, cmd.Stderr = output, output
	cmd.Env = append(os.Environ(), "GOMAXPROCS=1")
	if b.isExact {
		cmd.Env = append(cmd.Env, fmt.Sprintf("%s=%d/%d", simulator.RuntimeSeedVariable, r.seed, r.order))
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	defer simulator.RemoveData(cmd.Process.Pid)
	err := cmd.Wait()
	if ctx.Err() == context.DeadlineExceeded {
		return fmt.Errorf("the run did not finish within %v", runTimeout)
	}
	return err
}

// resultOf performs a run. A violated guarantee is part of the result; an error means that the process itself failed.
func (b binary) resultOf(ctx context.Context, r run) (result simulator.Result, err error) {
	path := filepath.Join(b.dir, fmt.Sprintf("%d-%d.json", r.seed, r.order))
	defer os.Remove(path)
	var output strings.Builder
	if err := b.execute(ctx, r, &output, "--result="+path); err != nil {
		return result, fmt.Errorf("%w\n%.4000s", err, &output)
	}
	text, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(text, &result)
	}
	return result, err
}
