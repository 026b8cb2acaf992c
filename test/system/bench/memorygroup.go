package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// memoryGroup is a memory cgroup (version 1) below that of this process.
type memoryGroup struct {
	dir     string
	program string // a script that runs the binary in the group
}

// newMemoryGroup creates a group with a limit in bytes. It needs root. The caller must call remove.
func newMemoryGroup(limit int, binary string) (*memoryGroup, error) {
	own, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return nil, err
	}
	_, rest, found := strings.Cut(string(own), ":memory:")
	if !found {
		return nil, errors.New("this workload needs the memory controller of cgroup v1")
	}
	if binary, err = filepath.Abs(binary); err != nil {
		return nil, err
	}
	temp, err := os.MkdirTemp("", "namesrv-bench-")
	if err != nil {
		return nil, err
	}
	parent, _, _ := strings.Cut(rest, "\n")
	g := &memoryGroup{filepath.Join("/sys/fs/cgroup/memory", parent, filepath.Base(temp)), filepath.Join(temp, "namesrv")}
	quote := func(s string) string { return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'" }
	script := fmt.Sprintf("#!/bin/sh\necho $$ >%s/cgroup.procs && exec %s \"$@\"\n", quote(g.dir), quote(binary))
	if err = os.Mkdir(g.dir, 0o755); err == nil {
		err = errors.Join(g.set("memory.limit_in_bytes", limit), os.WriteFile(g.program, []byte(script), 0o700))
	}
	if err != nil {
		g.remove()
		return nil, fmt.Errorf("create a memory cgroup, which needs root: %w", err)
	}
	return g, nil
}

// peakFile has the highest usage of a group, including the page cache and the kernel's buffers.
const peakFile = "memory.max_usage_in_bytes"

func (g *memoryGroup) resetPeak() error { return g.set(peakFile, 0) }

func (g *memoryGroup) peak() (int, error) {
	text, err := os.ReadFile(filepath.Join(g.dir, peakFile))
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(strings.TrimSpace(string(text)))
}

func (g *memoryGroup) set(file string, value int) error {
	return os.WriteFile(filepath.Join(g.dir, file), []byte(strconv.Itoa(value)), 0)
}

// remove deletes the group, whose processes must have exited.
func (g *memoryGroup) remove() {
	os.RemoveAll(filepath.Dir(g.program))
	if err := os.Remove(g.dir); err != nil && !errors.Is(err, os.ErrNotExist) {
		progress("failed to remove a cgroup: %v", err)
	}
}
