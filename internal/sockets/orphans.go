package sockets

import (
	"sync"
	"time"
)

// orphansPerMinute is the number of connections that an orphanLimit allows to end normally in a minute.
const orphansPerMinute = 1000

// maxOrphanBytes is the amount of unread data above which Close resets a connection. After a normal close, some versions
// of Linux keep the packets that have arrived out of order.
const maxOrphanBytes = 8 << 10

// orphanLimit limits the number of closed connections that the kernel still keeps. The zero value is ready to use.
//
// After Close, the kernel keeps a connection until the other end has acknowledged its end, or for several minutes.
// Linux calls such a connection an orphan. It takes 7 kB of memory, but no file descriptor, so the limits for open
// connections do not see it. A client that acknowledges nothing can leave 100,000 of them in a minute.
type orphanLimit struct {
	mu     sync.Mutex // this mutex guards the fields below
	began  time.Time  // start of the present minute
	closed int        // number of connections that were closed in this minute
}

// allow reports whether one more connection may end normally. Otherwise, the caller must reset it. A reset leaves
// nothing in the kernel, but drops undelivered data.
func (l *orphanLimit) allow() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Since(l.began) > time.Minute {
		l.began, l.closed = time.Now(), 0
	}
	l.closed++
	return l.closed <= orphansPerMinute
}
