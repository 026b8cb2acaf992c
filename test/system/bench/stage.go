package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const (
	orderNamespace = "ORDER_TOPIC_CONFIG"
	refreshAfter   = 45 * time.Second // well within the two minutes after which a peer drops silent brokers and clients
	stageTimeout   = 2 * time.Minute  // for one operation, on a busy machine
)

// unreachableAddr returns an address for broker i. The kernel rejects TCP connections to it.
func unreachableAddr(i int) string { return fmt.Sprintf("239.1.%d.%d:10911", i/250, i%250+1) }

// stage is a single peer with a fleet that stands still during each measurement, so that all of the peer's CPU time
// can be attributed to the operation.
type stage struct {
	fleet
	binary, dir string
	peer        *harness.Node
	tableOf     func(broker int) []byte
	counter     int     // in the brokers' data version
	links       []*link // of the brokers
	users       []*client
	refreshed   time.Time
	round       int
}

// newStage starts a peer for a fleet that is not connected yet. The caller must call stop.
func newStage(ctx context.Context, binary string, f fleet) (*stage, error) {
	dir, err := os.MkdirTemp("", "namesrv-bench-")
	if err != nil {
		return nil, err
	}
	f.isUnreachable = true
	tables := f.encodeTables()
	s := &stage{fleet: f, dir: dir, counter: 1, tableOf: func(i int) []byte { return tables[i/f.brokersPerTable()][0] }}
	if s.binary, err = filepath.Abs(binary); err == nil {
		s.peer, err = harness.NewNode(s.binary, "n1", dir)
	}
	if err == nil {
		err = s.peer.Start(ctx)
	}
	if err != nil {
		s.stop()
		return nil, err
	}
	return s, nil
}

func (s *stage) stop() {
	if s.peer != nil {
		s.peer.Kill()
	}
	for _, l := range s.links {
		l.disconnect()
	}
	for _, c := range s.users {
		c.disconnect()
	}
	os.RemoveAll(s.dir)
}

// refresh registers every broker, and lets every client query a route.
func (s *stage) refresh(ctx context.Context) error {
	s.refreshed = time.Now()
	for i := range s.brokers {
		if i == len(s.links) {
			s.links = append(s.links, brokerLink(i, s.peer.Client))
		}
		if err := s.register(ctx, i); err != nil {
			return err
		}
	}
	p := &play{fleet: s.fleet}
	if s.users == nil {
		s.users = p.connectClients(ctx, site{system: &system{addrs: []string{s.peer.Client}}}, nil)
		return p.queries.check("queries")
	}
	for _, c := range s.users {
		p.query(ctx, c, c.topics[:1])
	}
	return p.queries.check("queries")
}

func (s *stage) register(ctx context.Context, broker int) error {
	if err := s.registerPart(ctx, s.links[broker], broker, s.counter, s.tableOf(broker)); err != nil {
		return fmt.Errorf("register a broker: %w", err)
	}
	return nil
}

// perform measures an operation. It first refreshes the fleet if that is due.
func (s *stage) perform(ctx context.Context, op operation) (cost, error) {
	if time.Since(s.refreshed) > refreshAfter {
		if err := s.refresh(ctx); err != nil {
			return cost{}, err
		}
	}
	return s.measure(func() (cost, error) { return op.run(ctx, s) })
}

// clientAddr returns the address of a connected client, or "" if there is none.
func (s *stage) clientAddr() string {
	for _, c := range s.users {
		if c.nc != nil {
			return c.nc.LocalAddr().String()
		}
	}
	return ""
}

// expand replaces the placeholders in a command line, a URL or a request's fields.
func (s *stage) expand(text string) string {
	return strings.NewReplacer(
		"PEER", "--admin http://"+s.peer.Admin+" --timeout "+stageTimeout.String(),
		"CLIENT_PORT", s.peer.Client,
		"SPARE_TOPIC", fleetTopic(0, s.topics-1-s.round), // a different one in each round
		"A_TOPIC", fleetTopic(0, 0),
		"SPARE_ADDRESS", unreachableAddr(s.brokers-1),
		"SPARE_BROKER", brokerName(s.brokers-1),
		"A_BROKER", brokerName(0),
		"A_CLIENT", s.clientAddr(),
		"A_CLUSTER", s.clusterOf(0),
		"ROUND", strconv.Itoa(s.round),
	).Replace(text)
}

// runCommand runs a CLI command, and returns the cost of its own process.
func (s *stage) runCommand(ctx context.Context, line string) (cost, error) {
	return launch(ctx, s.dir, append([]string{s.binary}, strings.Fields(s.expand(line))...))
}

// get downloads a path from the HTTP port.
func (s *stage) get(ctx context.Context, path string) error {
	return download(ctx, "http://"+s.peer.Admin+s.expand(path))
}

func download(ctx context.Context, url string) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	response, err := (&http.Client{Timeout: stageTimeout}).Do(r)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return errors.New(response.Status)
	}
	_, err = io.Copy(io.Discard, response.Body)
	return err
}

// orders returns order configurations for a tenth of the fleet's topics. The values change with each version.
func (s *stage) orders(version int) map[string]string {
	orders := make(map[string]string)
	for c := range s.clusters() {
		for i := range s.topics / 10 {
			orders[fleetTopic(c, i)] = fmt.Sprintf("%s:%d", brokerName(c*clusterSize), 1+version%4)
		}
	}
	return orders
}

// importKV runs "kv import" for the entries of one namespace.
func (s *stage) importKV(ctx context.Context, namespace string, entries map[string]string) (cost, error) {
	text, err := json.Marshal(map[string]any{"configTable": map[string]any{namespace: entries}})
	if err != nil {
		return cost{}, err
	}
	if err := os.WriteFile(filepath.Join(s.dir, "import.json"), text, 0o600); err != nil {
		return cost{}, err
	}
	return s.runCommand(ctx, "kv import import.json --yes PEER")
}

// pipelineKV writes entries over one connection to the client port, with many requests in flight. It returns the
// sender's CPU time.
func (s *stage) pipelineKV(ctx context.Context, namespace string, entries map[string]string) (cost, error) {
	const inFlight = 64
	before, err := exactCPUTime(os.Getpid())
	if err != nil {
		return cost{}, err
	}
	conn, err := rocketmq.Dial(ctx, s.peer.Client)
	if err != nil {
		return cost{}, err
	}
	defer conn.Close()
	var writes errgroup.Group
	writes.SetLimit(inFlight)
	for key, value := range entries {
		writes.Go(func() error { return rocketmq.ErrorOf(conn.Call(ctx, rocketmq.PutKV(namespace, key, value))) })
	}
	if err := writes.Wait(); err != nil {
		return cost{}, err
	}
	after, err := exactCPUTime(os.Getpid())
	return cost{cpu: after - before}, err
}
