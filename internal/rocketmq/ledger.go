package rocketmq

import (
	"context"
	"os"
	"path/filepath"
	"strings"

	"namesrv/internal/process"
)

// Ledger is a Java producer and a consumer of RocketMQ 5.5.0 that account for every message. Of five messages, one has
// the delay level for 30 s, one has a delivery time in 40 s, and one succeeds at the consumer only when it is retried.
// The brokers need timerWheelEnable=true.
type Ledger struct {
	stop string // path of the file that stops the producer
	proc *process.Process
}

// Balance is what a [Ledger] has sent and received so far.
type Balance struct {
	Sent    map[string]int // number of stored messages by the name of the broker
	Failed  []string       // messages that could not be sent, with the reasons
	Missing []string       // stored messages that the consumer has not processed
}

// StartLedger starts a [Ledger] for an existing topic, and waits until it has received a message.
func StartLedger(ctx context.Context, dir, nameServer, topic, group string) (*Ledger, error) {
	source, err := writeSource(dir, "Ledger.java")
	if err != nil {
		return nil, err
	}
	l := &Ledger{stop: filepath.Join(dir, "stop")}
	l.proc, err = program{
		version: V550, name: "Java ledger", dir: dir, class: source, quiet: true, jvm: shortJVM, ready: "received ",
		args: []string{nameServer, topic, group, l.stop},
	}.startService(ctx)
	if err != nil {
		return nil, err
	}
	return l, nil
}

// StopSending stops the producer. The consumer continues.
func (l *Ledger) StopSending(ctx context.Context) error {
	if err := os.WriteFile(l.stop, nil, 0o644); err != nil {
		return err
	}
	_, err := l.proc.WaitLine(ctx, "producer stopped")
	return err
}

// Balance compares the messages that were sent with those that were received.
func (l *Ledger) Balance() Balance {
	b := Balance{Sent: map[string]int{}}
	var sent []string
	received := map[string]bool{}
	for line := range strings.Lines(l.proc.Stdout()) {
		switch words := strings.Fields(line); {
		case len(words) == 3 && words[0] == "sent":
			sent = append(sent, words[1])
			b.Sent[words[2]]++
		case len(words) == 2 && words[0] == "received":
			received[words[1]] = true
		case strings.HasPrefix(line, "failed "):
			b.Failed = append(b.Failed, line)
		}
	}
	for _, body := range sent {
		if !received[body] {
			b.Missing = append(b.Missing, body)
		}
	}
	return b
}

// Kill ends the producer and the consumer with SIGKILL.
func (l *Ledger) Kill() { l.proc.Kill() }
