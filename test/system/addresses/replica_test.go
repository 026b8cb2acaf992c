//go:build system || long

package addresses

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// Default settings of a real broker in controller mode.
const (
	heartbeatInterval = time.Second
	heartbeatTimeout  = 10 * time.Second
)

// Request codes that a controller sends to a broker.
const (
	codeEpochCache  = 1007
	codeRoleChanged = 1008
)

// pod says where a simulated broker runs.
type pod struct {
	id      int
	source  string // source address of the broker's connections
	ip      string // brokerIP1; "" means source
	service string // if not "", heartbeats come from this address and reach only the leader
	epoch   int    // master epoch that the heartbeats report
}

// replica is a simulated broker in controller mode. It sends heartbeats and answers the controller on its own. The test
// causes all other requests.
type replica struct {
	rocketmq.GroupMember
	peers      links
	controller *rocketmq.Conn // the connection in peers that leads to the leader
	heartbeats links
	epoch      int
	announced  atomic.Int64 // ID of the master in the latest notice from the controller
	kill       func()       // closes the port and all connections; may be called twice
}

// startReplica opens the port and the connections of a broker. The broker sends nothing before replica.join.
func (s site) startReplica(t *testing.T, p pod) *replica {
	t.Helper()
	if p.ip == "" {
		p.ip = p.source
	}
	listener, err := net.Listen("tcp", net.JoinHostPort(p.ip, "0"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	addr := fmt.Sprintf("%s:%d", p.ip, listener.Addr().(*net.TCPAddr).Port) // a real broker adds no brackets to an IPv6 address
	leader, followers := harness.Leader(t, s.Cluster)
	r := &replica{Cluster: s.name, Group: s.name, Addr: addr, ID: p.id, epoch: p.epoch}
	r.peers = connect(t, p.source, append(followers, leader)...)
	r.controller, r.heartbeats = r.peers[len(followers)], r.peers
	if p.service != "" {
		r.heartbeats = connect(t, p.service, leader)
	}

	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		for {
			nc, err := listener.Accept()
			if err != nil {
				return
			}
			context.AfterFunc(ctx, func() { nc.Close() })
			running.Go(func() { r.serve(nc) })
		}
	})
	r.kill = func() {
		cancel()
		listener.Close()
		r.heartbeats.close()
		r.peers.close()
		running.Wait()
	}
	t.Cleanup(r.kill)
	return r
}

// serve answers the requests of a controller until the connection ends.
func (r *replica) serve(nc net.Conn) {
	for {
		request, err := rocketmq.ReadFrame(nc)
		if err != nil {
			return
		}
		switch request.Code {
		case codeEpochCache:
			body := fmt.Appendf(nil, `{"brokerName":%q,"clusterName":%q,"epochList":[],"maxOffset":0}`, r.Group, r.Cluster)
			_, _ = nc.Write((&rocketmq.Frame{Language: "JAVA", Opaque: request.Opaque, Flag: 1, Body: body}).Encode()) // the next read fails, too
		case codeRoleChanged:
			id, _ := strconv.ParseInt(request.Fields["masterBrokerId"], 10, 64) // 0 if the group has no master
			r.announced.Store(id)
			_, _ = nc.Write((&rocketmq.Frame{Language: "JAVA", Opaque: request.Opaque, Flag: 1}).Encode())
		}
	}
}

// join tells the controller the address of the broker, and starts the heartbeats. Like a real broker, it tries again
// after a refusal.
func (r *replica) join(t *testing.T) {
	t.Helper()
	harness.Eventually(t, limit, "the controller accepts "+r.Addr, func() error {
		_, err := call(t.Context(), r.controller, r.Register())
		return err
	})
	heartbeat := func() *rocketmq.Frame { return r.Heartbeat(r.epoch, 0, heartbeatTimeout) }
	r.heartbeats.send(t, heartbeat())
	for _, conn := range r.heartbeats {
		go func() {
			tick := time.NewTicker(heartbeatInterval)
			defer tick.Stop()
			for {
				select {
				case <-tick.C:
					_, _ = call(context.Background(), conn, heartbeat()) // a real broker waits for no response
				case <-conn.Done():
					return
				}
			}
		}()
	}
}

// awaitMaster asks the controller for the master of the group until the function accepts the response.
func (r *replica) awaitMaster(t *testing.T, accept func(rocketmq.Elected) bool) (e rocketmq.Elected) {
	t.Helper()
	harness.Eventually(t, limit, "the expected master", func() error {
		response, err := call(t.Context(), r.controller, r.Info())
		if err == nil {
			e, err = rocketmq.ElectedIn(response)
		}
		if err == nil && !accept(e) {
			err = fmt.Errorf("the controller reports %+v", e)
		}
		return err
	})
	return e
}

// isMaster reports whether the controller has elected this broker at its present address.
func (r *replica) isMaster(e rocketmq.Elected) bool { return e.Master == r.ID && e.Addr == r.Addr }

// queryForMaster asks for an election, like a broker that starts in a group without a master. The response does not
// matter, because the controller may just have elected a master on its own.
func (r *replica) queryForMaster(t *testing.T) {
	_, _ = call(t.Context(), r.controller, r.Elect(false))
}

// awaitNotice waits until the controller has told this broker about a new master.
func (r *replica) awaitNotice(t *testing.T, master *replica) {
	t.Helper()
	harness.Eventually(t, limit, "a notice at "+r.Addr, func() error {
		if got := r.announced.Load(); got != int64(master.ID) {
			return fmt.Errorf("the announced master is %d, want %d", got, master.ID)
		}
		return nil
	})
}

// registration returns what the broker registers at the name server after an election.
func (r *replica) registration(e rocketmq.Elected) rocketmq.Registration {
	b := rocketmq.Registration{
		Cluster: r.Cluster, Broker: r.Group, Addr: r.Addr, ID: r.ID, Counter: 1, Epoch: e.Epoch, Topics: []string{r.Group, r.Group + "-more"},
	}
	if r.isMaster(e) {
		b.ID = 0
	}
	return b
}

// register registers the broker at all peers, in the role that an election has given it.
func (r *replica) register(t *testing.T, e rocketmq.Elected) {
	t.Helper()
	r.peers.send(t, r.registration(e).Frame())
}

// startMember starts a broker for the first time, so that it claims its ID.
func (s site) startMember(t *testing.T, p pod) *replica {
	t.Helper()
	r := s.startReplica(t, p)
	links{r.controller}.send(t, r.Claim())
	r.join(t)
	return r
}

// startGroup starts a master and a slave that is in sync. Both are in the routes.
func (s site) startGroup(t *testing.T, first, second pod) (master, slave *replica, e rocketmq.Elected) {
	t.Helper()
	master = s.startMember(t, first)
	master.queryForMaster(t)
	e = master.awaitMaster(t, master.isMaster)
	master.register(t, e)
	slave = s.startMember(t, second)
	slave.register(t, e)
	links{master.controller}.send(t, master.InSync(e.Epoch, e.SyncEpoch, master.ID, slave.ID))
	return master, slave, e
}
