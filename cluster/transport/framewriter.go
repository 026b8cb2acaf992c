package transport

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"runtime"
	"time"
)

// frameWriter writes the frames of many goroutines to one connection.
type frameWriter struct {
	conn    net.Conn
	timeout time.Duration // time limit for one write
	lock    chan struct{} // contains a value while a goroutine uses buffer
	buffer  *bufio.Writer
}

func newFrameWriter(c net.Conn, timeout time.Duration) *frameWriter {
	return &frameWriter{conn: c, timeout: timeout, lock: make(chan struct{}, 1), buffer: bufio.NewWriter(c)}
}

// write sends a frame that belongs to a request of the given kind. The error wraps [ErrNotSent] if ctx has ended before
// anything was written. After other errors, the caller must close the connection.
//
// Changes and their results come in batches, and one write for each of them would cost both peers much time. Such a frame
// therefore waits in the buffer until the goroutines that are ready to run have added theirs.
func (w *frameWriter) write(ctx context.Context, kind Kind, f frame) error {
	select {
	case w.lock <- struct{}{}:
	case <-ctx.Done():
		return fmt.Errorf("%w: %w", ErrNotSent, ctx.Err())
	}
	defer func() { <-w.lock }()
	w.conn.SetWriteDeadline(time.Now().Add(w.timeout))
	if _, err := w.buffer.Write(f.encode()); err != nil {
		return err
	}
	if kind == KindPropose {
		<-w.lock
		runtime.Gosched()
		w.lock <- struct{}{}
		w.conn.SetWriteDeadline(time.Now().Add(w.timeout))
	}
	return w.buffer.Flush()
}
