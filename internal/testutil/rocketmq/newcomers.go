package rocketmq

import (
	"context"
	"strconv"
	"strings"
	"time"

	"namesrv/internal/testutil/process"
)

// Newcomers is a JVM that keeps starting new producers and consumers.
type Newcomers struct{ proc *process.Process }

// FirstAttempt is a new producer's first send, or a new consumer's wait for its first message.
type FirstAttempt struct {
	Kind        string // "producer" or "consumer"
	NameServers string
	Began       time.Time
	Result      string // "ok", "late" for a first message after over 15 s, an error, or "" while the attempt is running
}

// StartNewcomers starts clients of an existing topic with each of the given values for namesrvAddr.
func StartNewcomers(ctx context.Context, dir, topic string, nameServers ...string) (*Newcomers, error) {
	source, err := writeSource(dir, "Newcomers.java")
	if err != nil {
		return nil, err
	}
	proc, err := program{
		version: Default, name: "new Java clients", dir: dir, class: source, args: append([]string{topic}, nameServers...),
		jvm: shortJVM, quiet: true, ready: "\tok",
	}.startService(ctx)
	return &Newcomers{proc}, err
}

// Attempts returns all attempts in the order in which they began.
func (n *Newcomers) Attempts() (attempts []FirstAttempt) {
	indexes := make(map[string]int)
	for line := range strings.Lines(n.proc.Stdout()) {
		line, isComplete := strings.CutSuffix(line, "\n")
		fields := strings.Split(line, "\t")
		if !isComplete || len(fields) != 5 {
			continue
		}
		kind, name, nameServers, began, result := fields[0], fields[1], fields[2], fields[3], fields[4]
		if i, hasBegun := indexes[kind+name]; hasBegun {
			attempts[i].Result = result
		} else if millis, err := strconv.ParseInt(began, 10, 64); err == nil {
			indexes[kind+name] = len(attempts)
			attempts = append(attempts, FirstAttempt{Kind: kind, NameServers: nameServers, Began: time.UnixMilli(millis)})
		}
	}
	return attempts
}

// Kill ends the JVM with SIGKILL.
func (n *Newcomers) Kill() { n.proc.Kill() }
