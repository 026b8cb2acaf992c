package rocketmq

import (
	"context"

	"namesrv/internal/testutil/process"
)

// Probe describes a client that sends messages to Topic until it is killed. At the same time, it looks up the routes of
// the topics Topic-0, Topic-1 and so on, each of them once, so that no cache can answer. It pauses for 250 ms after each
// attempt, and prints a line "send TIME RESULT" or "look-up TIME RESULT". TIME is the end of the attempt in Unix
// milliseconds, and RESULT is "ok" or an error.
type Probe struct {
	NameServers string // addresses, separated by semicolons
	Topic       string
	Dir         string   // folder for logs
	Through     []string // command that runs the client elsewhere, such as "kubectl exec POD --"
}

// StartJavaProbe starts a [Probe] with the Java client. The caller must kill the process.
func StartJavaProbe(ctx context.Context, p Probe) (*process.Process, error) {
	source, err := writeSource(p.Dir, "Probe.java")
	if err != nil {
		return nil, err
	}
	return program{
		version: Default, name: "Java client", dir: p.Dir, class: source, quiet: true, jvm: shortJVM, through: p.Through,
		args: []string{p.NameServers, p.Topic},
	}.start(ctx)
}
