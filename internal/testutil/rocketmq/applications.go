package rocketmq

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"namesrv/internal/testutil/process"
)

// Application describes a Java producer that sends 16 messages, and a consumer that must receive them.
type Application struct {
	NameServers string // passed to the client unchanged
	Topic       string
	Namespace   string
	Key         Key
	IsOrdered   bool // whether the producer selects a queue for each message
	UsesVIP     bool
}

// Applications is a JVM that runs one [Application] after another, each with new clients.
type Applications struct {
	dir  string
	runs int
	proc *process.Process
}

// StartApplications starts the JVM with further options.
func StartApplications(ctx context.Context, dir string, options ...string) (*Applications, error) {
	source, err := writeSource(dir, "Applications.java")
	if err != nil {
		return nil, err
	}
	proc, err := program{
		version: Default, name: "Java applications", dir: dir, class: source, quiet: true,
		jvm: append(options, shortJVM...), args: []string{dir},
	}.start(ctx)
	if err != nil {
		return nil, err
	}
	return &Applications{dir: dir, proc: proc}, nil
}

// Run returns the exception of an application, or "" if it works. An error means that the JVM gave no result.
func (a *Applications) Run(ctx context.Context, app Application) (failure string, err error) {
	a.runs++
	file := filepath.Join(a.dir, strconv.Itoa(a.runs))
	lines := []string{app.NameServers, app.Topic, app.Namespace, app.Key.Name, app.Key.Secret,
		strconv.FormatBool(app.IsOrdered), strconv.FormatBool(app.UsesVIP)}
	if err := os.WriteFile(file+".new", []byte(strings.Join(lines, "\n")), 0o644); err != nil {
		return "", err
	}
	if err := os.Rename(file+".new", file); err != nil {
		return "", err
	}
	prefix := fmt.Sprintf("result %d:", a.runs)
	line, err := a.proc.WaitLine(ctx, prefix)
	if err != nil {
		return "", fmt.Errorf("%w\n%s", err, tail(a.proc.Stderr(), 20))
	}
	return strings.TrimPrefix(line, prefix), nil
}

// Kill ends the JVM with SIGKILL.
func (a *Applications) Kill() { a.proc.Kill() }
