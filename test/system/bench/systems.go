package main

import (
	"context"
	"os"
	"path/filepath"
	"time"

	"namesrv/internal/testutil/process"
	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// Names of the measured servers in the printed table. The last three names are for another build of this name server,
// see the flag --against.
const (
	stock    = "stock " + string(rocketmq.Default)
	ours     = "ours"
	leader   = "leader of 3"
	follower = "follower of 3"
	echo     = "bare echo"

	threeStock = "three stock"

	other         = "other"
	otherLeader   = "other, leader"
	otherFollower = "other, follower"
)

// systems returns the names of the servers and clusters to start. A cluster has the name of its leader.
func (o options) systems() []string {
	if o.other != "" {
		return []string{ours, other, leader, otherLeader}
	}
	return []string{stock, ours, leader, echo}
}

// stockHeap is the Java heap size of the Apache name server. By default, its start script uses twice as much, which is
// too much for a small machine.
const stockHeap = "2g"

// system is a running server or cluster that is measured.
type system struct {
	names []string // names of the servers that are measured; for a cluster, the leader and a follower
	addrs []string // client addresses of all servers, beginning with the measured ones
	pids  []int
	stop  func()
	peers []*harness.Node // nil unless this is a cluster

	admin   string            // address of an HTTP port; only for builds of this name server
	outside map[string]string // addresses of the listeners with a view, by the client address of their server
}

// start starts a server or cluster in a new folder in dir.
func start(ctx context.Context, o options, dir, name string) (*system, error) {
	dir, err := os.MkdirTemp(dir, "run-")
	if err != nil {
		return nil, err
	}
	switch name {
	case stock:
		return startStock(ctx, dir, 1)
	case threeStock:
		return startStock(ctx, dir, 3)
	case ours:
		return o.startOurs(ctx, name, o.binary, dir)
	case other:
		return o.startOurs(ctx, name, o.other, dir)
	case leader:
		return o.startThree(ctx, []string{leader, follower}, o.binary, dir)
	case otherLeader:
		return o.startThree(ctx, []string{otherLeader, otherFollower}, o.other, dir)
	default:
		return startEcho(ctx, dir)
	}
}

func startStock(ctx context.Context, dir string, count int) (*system, error) {
	var stops []func()
	s := &system{names: []string{stock}, stop: func() {
		for _, stop := range stops {
			stop()
		}
	}}
	for range count {
		own, err := os.MkdirTemp(dir, "stock-")
		if err != nil {
			s.stop()
			return nil, err
		}
		server, err := rocketmq.StartStock(ctx, rocketmq.StockConfig{Dir: own, Heap: stockHeap})
		if err != nil {
			s.stop()
			return nil, err
		}
		s.addrs, s.pids, stops = append(s.addrs, server.Addr), append(s.pids, server.Pid()), append(stops, server.Kill)
	}
	return s, nil
}

func (o options) startOurs(ctx context.Context, name, binary, dir string) (*system, error) {
	n, err := harness.NewNode(binary, "n1", dir)
	if err != nil {
		return nil, err
	}
	outside, err := o.addViewListeners(n)
	if err != nil {
		return nil, err
	}
	if err := n.Start(ctx); err != nil {
		n.Kill()
		return nil, err
	}
	return &system{
		names: []string{name}, addrs: []string{n.Client}, pids: []int{n.Process().Pid()}, stop: func() { n.Stop() },
		admin: n.Admin, outside: outside,
	}, nil
}

func (o options) startThree(ctx context.Context, names []string, binary, dir string) (*system, error) {
	c, err := harness.NewCluster(binary, dir, 3)
	if err != nil {
		return nil, err
	}
	outside, err := o.addViewListeners(c.Nodes...)
	if err == nil && o.hasRSA {
		err = useRSA(dir, c.Nodes...)
	}
	if err != nil {
		return nil, err
	}
	if err := c.Start(ctx); err != nil {
		c.Kill()
		return nil, err
	}
	s := &system{names: names, stop: c.Kill, peers: c.Nodes, outside: outside}
	if err := s.putLeaderFirst(ctx); err != nil {
		c.Kill()
		return nil, err
	}
	return s, nil
}

// putLeaderFirst lists the addresses and processes of a cluster, beginning with its present leader.
func (s *system) putLeaderFirst(ctx context.Context) error {
	if s.peers == nil {
		return nil
	}
	lead, others, err := harness.FindLeader(ctx, s.peers)
	if err != nil {
		return err
	}
	s.addrs, s.pids, s.admin = nil, nil, lead.Admin
	for _, n := range append([]*harness.Node{lead}, others...) {
		s.addrs, s.pids = append(s.addrs, n.Client), append(s.pids, n.Process().Pid())
	}
	return nil
}

func startEcho(ctx context.Context, dir string) (*system, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	addr, err := rocketmq.FreeAddr()
	if err != nil {
		return nil, err
	}
	p, err := process.Start(process.Config{Path: self, Args: []string{"-echo", addr}, Log: filepath.Join(dir, "log")})
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	if _, err := p.WaitLine(ctx, "listening"); err != nil {
		p.Kill()
		return nil, err
	}
	return &system{names: []string{echo}, addrs: []string{addr}, pids: []int{p.Pid()}, stop: p.Kill}, nil
}

// residentMemory returns the resident memory of a server in bytes. For a cluster, it returns the highest value among
// the peers.
func (s *system) residentMemory() (int, error) {
	most := 0
	for _, pid := range s.pids {
		n, err := harness.ResidentBytes(pid)
		if err != nil {
			return 0, err
		}
		most = max(most, n)
	}
	return most, nil
}

// cpu returns the processor time that all processes of the server or cluster have used.
func (s *system) cpu() (sum time.Duration, err error) {
	for _, pid := range s.pids {
		used, err := harness.CPUTime(pid)
		if err != nil {
			return 0, err
		}
		sum += used
	}
	return sum, nil
}
