package rocketmq

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"namesrv/internal/testutil/process"
)

// JavaSender is a Java producer that sends messages continuously.
type JavaSender struct {
	orders string // folder that the producer watches; for each new file, it sends a message to the topic with the name of the file
	proc   *process.Process
}

// StartJavaSender starts a Java producer that sends messages to an existing topic, and waits until the
// first message was sent. The JVM options must set the name servers (rocketmq.namesrv.addr) or the address server that
// lists them (rocketmq.namesrv.domain).
func StartJavaSender(ctx context.Context, dir, topic string, options ...string) (*JavaSender, error) {
	return Default.StartSender(ctx, dir, topic, options...)
}

// StartSender is like [StartJavaSender], with the producer of this release. testdata/Steady.java describes further options.
func (v Version) StartSender(ctx context.Context, dir, topic string, options ...string) (*JavaSender, error) {
	return program{version: v, dir: dir, jvm: options}.startSender(ctx, topic)
}

// StartJavaSenderIn is like [StartJavaSender], but the producer runs in the Linux network namespace with the given path.
func StartJavaSenderIn(ctx context.Context, netns, dir, topic string, options ...string) (*JavaSender, error) {
	return program{version: Default, dir: dir, jvm: options, netns: netns}.startSender(ctx, topic)
}

func (p program) startSender(ctx context.Context, topic string) (*JavaSender, error) {
	s := &JavaSender{orders: filepath.Join(p.dir, "orders")}
	if err := os.Mkdir(s.orders, 0o755); err != nil {
		return nil, err
	}
	source, err := writeSource(p.dir, "Steady.java")
	if err != nil {
		return nil, err
	}
	p.name, p.class, p.args = "Java producer", source, []string{topic, "steady", s.orders}
	p.jvm, p.quiet, p.ready = append(p.jvm, shortJVM...), true, "first message sent"
	if s.proc, err = p.startService(ctx); err != nil {
		return nil, err
	}
	return s, nil
}

// SendTo makes the producer send one message to the given topic, and waits until a broker has stored the message.
func (s *JavaSender) SendTo(ctx context.Context, topic string) error {
	if err := os.WriteFile(filepath.Join(s.orders, topic), nil, 0o644); err != nil {
		return err
	}
	_, err := s.proc.WaitLine(ctx, "sent to "+topic)
	return err
}

// Finish stops the producer, and returns how many messages were sent and how many failed.
func (s *JavaSender) Finish(ctx context.Context) (sent, failed int, err error) {
	if err := os.WriteFile(filepath.Join(s.orders, "stop"), nil, 0o644); err != nil {
		return 0, 0, err
	}
	line, err := s.proc.WaitLine(ctx, "result: ")
	if err != nil {
		return 0, 0, err
	}
	if _, err := fmt.Sscanf(line, "result: %d sent, %d failed", &sent, &failed); err != nil {
		return 0, 0, fmt.Errorf("%q: %w", line, err)
	}
	return sent, failed, nil
}

// Failed returns how many messages have failed so far.
func (s *JavaSender) Failed() int { return strings.Count(s.proc.Stdout(), "a message failed: ") }

// Kill ends the producer with SIGKILL.
func (s *JavaSender) Kill() { s.proc.Kill() }

// Output returns everything that the producer has printed.
func (s *JavaSender) Output() string { return s.proc.Stdout() + s.proc.Stderr() }
