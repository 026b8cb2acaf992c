package console

import (
	"bytes"
	"io"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/internal/util/sanitize"
)

// flushTimeout is how long a server waits at its exit until its last lines are written.
const flushTimeout = 2 * time.Second

// Console is the standard output and the standard error of a server. Each has its own queue, because they can have
// different readers.
type Console struct {
	Stdout, Stderr *Queue

	hangups chan os.Signal
	closed  chan struct{}
	tasks   sync.WaitGroup
}

// Open returns a console that writes to stdout and stderr. From now on, SIGHUP and SIGPIPE do not end the process, not
// even after Close. The caller must call Close once.
func Open(stdout, stderr io.Writer) *Console {
	c := &Console{Stdout: NewQueue(stdout), Stderr: NewQueue(stderr), hangups: make(chan os.Signal, 1), closed: make(chan struct{})}
	signal.Notify(c.hangups, syscall.SIGHUP)
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // the write fails with EPIPE instead
	return c
}

// ReportTo makes the console log each SIGHUP, and the number of dropped lines. The logger must write to c.Stderr, and
// json says whether its format is JSON.
func (c *Console) ReportTo(log hclog.Logger, json bool) {
	c.Stderr.setNotice(func(dropped uint64) []byte {
		var line bytes.Buffer
		sanitize.NewLogger(hclog.LoggerOptions{Name: log.Name(), Output: &line, JSONFormat: json}).
			Warn("log lines were dropped, because standard error was blocked or not writable", "dropped", dropped)
		return line.Bytes()
	})
	c.tasks.Go(func() {
		for {
			select {
			case <-c.hangups:
				log.Info("SIGHUP is ignored: use SIGTERM to stop this server")
			case <-c.closed:
				return
			}
		}
	})
}

// Close waits until the last lines are written, for two seconds at most.
func (c *Console) Close() {
	close(c.closed)
	c.tasks.Wait()
	deadline := time.Now().Add(flushTimeout)
	c.Stderr.Flush(deadline)
	c.Stdout.Flush(deadline)
}
