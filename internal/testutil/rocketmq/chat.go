package rocketmq

import (
	"context"
	"strconv"

	"namesrv/internal/testutil/process"
)

// Chat describes a client that sends each kind of message to an existing topic, and consumes this topic in order until
// it is killed. It prints "received BODY" for each message. If it cannot send, it prints the reason and exits.
//
// Each body consists of Name, a space, and one of these texts:
//
//   - "plain I" and "ordered I", with I from 0 to Count-1. The ordered messages go to one queue.
//   - "committed" and "aborted", in transactions that the client ends at once
//   - "checked", in a transaction that the client commits only when the broker asks for its outcome
type Chat struct {
	NameServer string
	Topic      string
	Name       string // unique text that is also part of the names of the producer and consumer groups
	Count      int
	Dir        string // folder for logs
	Netns      string // path of the Linux network namespace in which the client runs
}

// StartJavaChat starts a [Chat] with the Java client of this release. The caller must kill the process.
func (v Version) StartJavaChat(ctx context.Context, c Chat) (*process.Process, error) {
	source, err := writeSource(c.Dir, "Chat.java")
	if err != nil {
		return nil, err
	}
	return program{
		version: v, name: "Java client", dir: c.Dir, class: source, quiet: true, jvm: shortJVM, netns: c.Netns,
		args: []string{c.NameServer, c.Topic, c.Name, strconv.Itoa(c.Count)},
	}.start(ctx)
}
