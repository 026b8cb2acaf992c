package server

import (
	"net"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"namesrv/internal/hostport"
)

// TestNoMultipathTCP promises that clients get a plain TCP connection, whose buffers in the kernel the server can limit.
func TestNoMultipathTCP(t *testing.T) {
	l, err := listen("--listen", hostport.Addr{Host: "127.0.0.1"})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	var d net.Dialer
	d.SetMultipathTCP(true)
	c, err := d.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if isMultipath, _ := c.(*net.TCPConn).MultipathTCP(); isMultipath {
		t.Error("the port accepts Multipath TCP")
	}
}

// TestReceiveBuffersAreLocked promises that the kernel does not enlarge the buffer of a connection to any port by itself.
func TestReceiveBuffersAreLocked(t *testing.T) {
	l, err := listen("--peer-listen", hostport.Addr{Host: "127.0.0.1"})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	client, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	c, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	raw, _ := c.(syscall.Conn).SyscallConn()
	_ = raw.Control(func(fd uintptr) {
		locks, err := unix.GetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_BUF_LOCK)
		if err == nil && locks != unix.SOCK_RCVBUF_LOCK { // kernels before Linux 5.14 return an error
			t.Errorf("the locks are %d", locks)
		}
	})
}

// TestGrownBuffersAreRefused promises that a connection is not accepted if it holds much more than a normal receive
// buffer. An attacker needs raw packets for this. The test makes the normal size smaller instead.
func TestGrownBuffersAreRefused(t *testing.T) {
	l, err := listen("--peer-listen", hostport.Addr{Host: "127.0.0.1"})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	var last net.Conn
	for _, bytes := range []int{30_000, 1} {
		if last, err = net.Dial("tcp", l.Addr().String()); err != nil {
			t.Fatal(err)
		}
		defer last.Close()
		_, _ = last.Write(make([]byte, bytes))
	}
	raw, _ := l.(syscall.Conn).SyscallConn()
	_ = raw.Control(func(fd uintptr) { _ = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_RCVBUF, 1) })
	c, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if c.RemoteAddr().String() != last.LocalAddr().String() {
		t.Error("the connection with the full buffer was accepted")
	}
}
