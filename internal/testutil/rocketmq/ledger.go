package rocketmq

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"namesrv/internal/testutil/process"
)

// Ledger is a Java producer and a consumer that account for every message. Of five messages, one has
// the delay level for 30 s, one has a delivery time in 40 s, and one succeeds at the consumer only when it is retried.
// The brokers need timerWheelEnable=true.
type Ledger struct {
	stop string // path of the file that stops the producer
	proc *process.Process
}

// Balance is what a [Ledger] or [NewQueues] has sent and received so far.
type Balance struct {
	Sent     map[string]int // number of stored messages by the name of the broker
	Failed   []string       // messages that could not be sent, with the reasons
	Received []Stored       // stored messages that a consumer has processed
	Missing  []Stored       // stored messages that no consumer has processed
}

// Stored is a message and the position that the broker acknowledged for it. For a delayed message, Offset is its
// position in the broker's internal queue of delayed messages.
type Stored struct {
	Body, Topic, Broker string
	Queue, Offset       int
}

func (m Stored) String() string {
	return fmt.Sprintf("%s (topic %s, broker %s, queue %d, offset %d)", m.Body, m.Topic, m.Broker, m.Queue, m.Offset)
}

// LedgerFromFirstOffset is a JVM option for [StartLedger]. Without it, the consumer has RocketMQ's default, and can skip
// messages that were sent to a queue before the consumer chose its initial offset.
const LedgerFromFirstOffset = "-Dledger.fromFirstOffset=true"

// StartLedger starts a [Ledger] for an existing topic, and waits until it has received a message.
func StartLedger(ctx context.Context, dir, nameServer, topic, group string, options ...string) (*Ledger, error) {
	source, err := writeSource(dir, "Ledger.java")
	if err != nil {
		return nil, err
	}
	l := &Ledger{stop: filepath.Join(dir, "stop")}
	l.proc, err = program{
		version: Default, name: "Java ledger", dir: dir, class: source, quiet: true, ready: "received ",
		jvm: append(options, shortJVM...), args: []string{nameServer, topic, group, l.stop},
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
func (l *Ledger) Balance() Balance { return balanceOf(l.proc.Stdout()) }

func balanceOf(output string) Balance {
	b := Balance{Sent: map[string]int{}}
	var sent []Stored
	received := map[string]bool{}
	for line := range strings.Lines(output) {
		var m Stored
		if _, err := fmt.Sscanf(line, "sent %s %s %s %d %d", &m.Body, &m.Topic, &m.Broker, &m.Queue, &m.Offset); err == nil {
			sent = append(sent, m)
			b.Sent[m.Broker]++
		} else if body, ok := strings.CutPrefix(line, "received "); ok {
			received[strings.TrimSpace(body)] = true
		} else if strings.HasPrefix(line, "failed ") {
			b.Failed = append(b.Failed, line)
		}
	}
	for _, m := range sent {
		if received[m.Body] {
			b.Received = append(b.Received, m)
		} else {
			b.Missing = append(b.Missing, m)
		}
	}
	return b
}

// Kill ends the producer and the consumer with SIGKILL.
func (l *Ledger) Kill() { l.proc.Kill() }

// NewQueuesConfig describes the clients of [StartNewQueues].
type NewQueuesConfig struct {
	Dir         string // folder for the program and its logs
	NameServers []string
	NewBroker   string   // name of the broker that will get the topics; must sort after that of the old broker
	Topics      []string // each has 8 queues on the old broker, and gets a consumer group of the same name
}

// NewQueues is a Java producer and consumers that provoke a race. Whenever a consumer takes a queue of
// the new broker, the producer sends to all writable queues of the topic before the consumer has chosen its offset.
type NewQueues struct {
	join string // path of the file that starts more consumers
	log  string // path of the clients' log
	proc *process.Process
}

// StartNewQueues starts one consumer for each topic, and waits until they have the queues of the old broker.
func StartNewQueues(ctx context.Context, cfg NewQueuesConfig) (*NewQueues, error) {
	source, err := writeSource(cfg.Dir, "NewQueues.java")
	if err != nil {
		return nil, err
	}
	const name = "Java clients"
	q := &NewQueues{join: filepath.Join(cfg.Dir, "join"), log: filepath.Join(cfg.Dir, name+".log")}
	q.proc, err = program{
		version: Default, name: name, dir: cfg.Dir, class: source, quiet: true, ready: "consumers ready",
		jvm:  append([]string{"-Drocketmq.client.rebalance.waitInterval=2000"}, shortJVM...), // the default is 20 s
		args: append([]string{strings.Join(cfg.NameServers, ";"), cfg.NewBroker, q.join}, cfg.Topics...),
	}.startService(ctx)
	if err != nil {
		return nil, err
	}
	return q, nil
}

// AddConsumers adds a second consumer to each group, which takes over the queues of the new broker.
func (q *NewQueues) AddConsumers() error { return os.WriteFile(q.join, nil, 0o644) }

// Balance compares the messages that were sent with those that were received.
func (q *NewQueues) Balance() Balance { return balanceOf(q.proc.Stdout()) }

// Problems returns the end of the clients' standard error and of their log, which has only warnings and errors.
func (q *NewQueues) Problems() string {
	log, _ := os.ReadFile(q.log) // a missing log has no problems to report
	return tail(q.proc.Stderr(), 30) + "\n" + tail(string(log), 60)
}

// Kill ends the clients with SIGKILL.
func (q *NewQueues) Kill() { q.proc.Kill() }
