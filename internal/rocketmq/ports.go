package rocketmq

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"syscall"
	"time"
)

// Range of the ports for servers that tests start. It ends below 32768, because Linux uses higher ports for outgoing
// connections. Such a connection could take the port of a server before the server starts.
const (
	firstPort = 20000
	lastPort  = 32000
	portTries = 1000
)

// ErrNoPort is returned if no free port was found.
var ErrNoPort = errors.New("no free port on 127.0.0.1")

var (
	takenMu sync.Mutex
	taken   = map[int]bool{} // ports that this process has already chosen; guarded by takenMu
)

// FreePort returns a free TCP port of 127.0.0.1. Within a process, each call returns a different port.
func FreePort() (int, error) { return freePorts(0) }

// FreeAddr returns the address of a free TCP port, as 127.0.0.1:PORT.
func FreeAddr() (string, error) {
	port, err := FreePort()
	return fmt.Sprintf("127.0.0.1:%d", port), err
}

// freePorts returns a port P such that the port P+d is free for each of the given distances d.
func freePorts(distances ...int) (int, error) {
	takenMu.Lock()
	defer takenMu.Unlock()
next:
	for range portTries {
		port := firstPort + rand.IntN(lastPort-firstPort)
		for _, d := range distances {
			if taken[port+d] || !isFree(port+d) {
				continue next
			}
		}
		for _, d := range distances {
			taken[port+d] = true
		}
		return port, nil
	}
	return 0, ErrNoPort
}

// isFree reports whether a port refuses connections. It must not try to listen on the port: a child process that starts
// at this moment would inherit the socket, and block the port for a short time.
func isFree(port int) bool {
	c, err := net.DialTimeout("tcp", fmt.Sprintf("127.0.0.1:%d", port), time.Second)
	if err == nil {
		c.Close()
	}
	return errors.Is(err, syscall.ECONNREFUSED)
}
