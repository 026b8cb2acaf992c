package rocketmq

import (
	"context"
	"os"
	"path/filepath"
	"strings"

	"namesrv/internal/testutil/process"
)

// JavaReader is a Java consumer that reads a topic from its beginning. It runs from its start, but reads no message before
// [JavaReader.Resume].
type JavaReader struct {
	resume string // path of the file that the consumer waits for
	proc   *process.Process
}

// StartJavaReader starts a Java consumer. The name is part of the name of its consumer group.
func StartJavaReader(ctx context.Context, dir, topic, name string, nameServers []string) (*JavaReader, error) {
	source, err := writeSource(dir, "Reader.java")
	if err != nil {
		return nil, err
	}
	r := &JavaReader{resume: filepath.Join(dir, "resume")}
	r.proc, err = program{
		version: Default, name: "Java consumer", dir: dir, class: source, quiet: true, jvm: shortJVM, ready: "consumer started",
		args: []string{strings.Join(nameServers, ";"), topic, name, r.resume},
	}.startService(ctx)
	if err != nil {
		return nil, err
	}
	return r, nil
}

// Resume lets the consumer read messages.
func (r *JavaReader) Resume() error { return os.WriteFile(r.resume, nil, 0o644) }

// Await waits until the consumer has read a message whose body begins with the given text.
func (r *JavaReader) Await(ctx context.Context, body string) error {
	_, err := r.proc.WaitLine(ctx, "received "+body)
	return err
}

// Kill ends the consumer with SIGKILL.
func (r *JavaReader) Kill() { r.proc.Kill() }
