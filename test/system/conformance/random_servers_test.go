//go:build system || long

package conformance

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"namesrv/test/system/harness"
)

// side is one of the compared name servers, with the client address of each peer.
type side struct {
	name  string
	addrs []string
}

// startSides starts the Apache NameServer, which comes first in the result, a single server and three peers. To keep
// the results independent of the machine's load, silent brokers are not probed, and Raft has long timeouts.
func startSides(t *testing.T) []side {
	t.Setenv("JAVA_TOOL_OPTIONS", "-XX:TieredStopAtLevel=1") // the optimizing compiler would take most of the CPU time
	binary, file := harness.Binary(t), filepath.Join(t.TempDir(), "namesrv.properties")
	if err := os.WriteFile(file, []byte("askSilentBrokerAfterMillis=0\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	cluster, err := harness.NewCluster(binary, t.TempDir(), 3, "-c", file, "--raft-profile", "wan")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cluster.Kill)
	var apache, single target
	var errs [3]error
	var all sync.WaitGroup
	all.Go(func() { apache, errs[0] = startStock(t) })
	all.Go(func() { single, errs[1] = startSingle(t, binary, file) })
	all.Go(func() { errs[2] = cluster.Start(harness.Context(t, 2*time.Minute)) })
	all.Wait()
	if err := errors.Join(errs[:]...); err != nil {
		t.Fatal(err)
	}
	three := side{name: "three peers"}
	for _, n := range cluster.Nodes {
		three.addrs = append(three.addrs, n.Client)
	}
	return []side{{"Apache", []string{apache.write}}, {"single server", []string{single.write}}, three}
}

// links are the connections of one broker or tool, by side and peer.
type links [][]*conn

// connect opens connections that stay open until the end of the test.
func connect(t *testing.T, sides []side) links {
	l := make(links, len(sides))
	for i, s := range sides {
		for _, addr := range s.addrs {
			c, err := dial(addr)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(c.close)
			c.nc = bufferedConn{c.nc, bufio.NewReader(c.nc)}
			l[i] = append(l[i], c)
		}
	}
	return l
}

type bufferedConn struct {
	net.Conn
	reader *bufio.Reader
}

func (c bufferedConn) Read(p []byte) (int, error) { return c.reader.Read(p) }

// onePeer returns the connection to the nth peer of each side, wrapping around.
func (l links) onePeer(n int) (one links) {
	for _, conns := range l {
		one = append(one, []*conn{conns[n%len(conns)]})
	}
	return one
}

// split returns the first connection of each side, and all others.
func (l links) split() (first, others []*conn) {
	for _, conns := range l {
		first, others = append(first, conns[0]), append(others, conns[1:]...)
	}
	return first, others
}

func (l links) close() {
	for _, conns := range l {
		for _, c := range conns {
			c.close()
		}
	}
}

// exchange pipelines the same requests to several servers at once, and returns the responses by server and request.
func exchange(t *testing.T, conns []*conn, requests ...request) [][]response {
	responses, errs := make([][]response, len(conns)), make([]error, len(conns))
	var all sync.WaitGroup
	for i, c := range conns {
		all.Go(func() { responses[i], errs[i] = c.pipeline(requests) })
	}
	all.Wait()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	return responses
}

func mustCall(t *testing.T, c *conn, q request) response { return exchange(t, []*conn{c}, q)[0][0] }

// pipeline repeats the requests if a response is missing, because a peer that has just been stalled ignores some queries.
func (c *conn) pipeline(requests []request) ([]response, error) {
	for range untilLimit / responseLimit {
		var frames []byte
		first := c.opaque + 1
		for _, q := range requests {
			c.opaque++
			q.opaque = c.opaque
			frames = append(frames, q.encode()...)
		}
		if err := c.write(frames); err != nil {
			return nil, err
		}
		responses, missing := make([]response, len(requests)), len(requests)
		for a := c.read(responseLimit); a.end == ""; a = c.read(responseLimit) {
			if a.Flag&flagResponse == 0 || a.Opaque < first {
				continue
			}
			responses[a.Opaque-first] = a
			if missing--; missing == 0 {
				return responses, nil
			}
		}
	}
	return nil, fmt.Errorf("%s does not respond", c.nc.RemoteAddr())
}

// awaitRemoval waits until a server no longer lists a broker.
func awaitRemoval(t *testing.T, c *conn, b broker) {
	start := time.Now()
	for contains(b.addr)(mustCall(t, c, b.group())) {
		if time.Since(start) > untilLimit {
			t.Fatalf("%s still lists %s", c.nc.RemoteAddr(), b.addr)
		}
		time.Sleep(min(time.Since(start)/4, untilPause))
	}
}

// passThrough registers and unregisters a broker. The Apache NameServer executes unregistrations in order after it has
// responded, so all earlier ones have then taken effect.
func passThrough(t *testing.T, c *conn, cluster, group string) {
	b := broker{cluster: cluster, name: group, addr: "239.255.0.1:10911", ordinal: vNew}
	mustCall(t, c, b.register())
	mustCall(t, c, b.unregister())
	awaitRemoval(t, c, b)
}
