//go:build !race

package rawconn

import (
	"io"
	"net"
	"os"
	"syscall"
	"unsafe"
)

// conn is a TCP connection that reads and writes without telling the Go scheduler. This is safe, because the socket
// never blocks: the network poller still does the waiting.
//
// A name server mostly sleeps between short requests. The first ordinary system call after each sleep wakes the runtime's
// monitor thread, which then polls for a while. For a large fleet, that takes an eighth of the CPU time.
type conn struct {
	*net.TCPConn
	raw     syscall.RawConn
	in, out transfer
}

// transfer is the read or the write that is under way on a conn.
type transfer struct {
	call  uintptr // number of the system call
	b     []byte
	n     int
	errno syscall.Errno
	try   func(fd uintptr) bool // the method tryOnce, stored so that a transfer allocates nothing
}

// Conn returns a connection that needs less CPU time than nc. Only one goroutine may read at a time, and only one
// may write.
func Conn(nc net.Conn) net.Conn {
	tcp, ok := nc.(*net.TCPConn)
	if !ok {
		return nc
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return nc
	}
	q := &conn{TCPConn: tcp, raw: raw, in: transfer{call: syscall.SYS_READ}, out: transfer{call: syscall.SYS_WRITE}}
	q.in.try, q.out.try = q.in.tryOnce, q.out.tryOnce
	return q
}

func (q *conn) Read(b []byte) (int, error) {
	if len(b) == 0 {
		return 0, nil
	}
	q.in.b = b
	n, err := q.in.result("read", q.raw.Read(q.in.try))
	if n == 0 && err == nil {
		return 0, io.EOF
	}
	return n, err
}

func (q *conn) Write(b []byte) (written int, err error) {
	for written < len(b) && err == nil {
		var n int
		q.out.b = b[written:]
		n, err = q.out.result("write", q.raw.Write(q.out.try))
		written += n
	}
	return written, err
}

// tryOnce returns false if the poller must wait until the socket is ready.
func (t *transfer) tryOnce(fd uintptr) bool {
	for {
		n, _, errno := syscall.RawSyscall(t.call, fd, uintptr(unsafe.Pointer(&t.b[0])), uintptr(len(t.b)))
		if t.n, t.errno = int(n), errno; errno != syscall.EINTR {
			return errno != syscall.EAGAIN
		}
	}
}

// result ends a transfer. The last argument is the error of the poller, such as a deadline that has passed.
func (t *transfer) result(name string, polling error) (int, error) {
	t.b = nil
	switch {
	case polling != nil:
		return 0, polling
	case t.errno != 0:
		return 0, os.NewSyscallError(name, t.errno)
	}
	return t.n, nil
}
