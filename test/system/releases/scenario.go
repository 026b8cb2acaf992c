package main

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// IP addresses in the scenario.
const (
	peerHost  = "127.0.28.1" // host of the recorded peers
	ownHost   = "127.0.28.2" // host that registers a broker first
	otherHost = "127.0.28.3" // host that sends requests in the name of a broker of ownHost
	thirdHost = "127.0.28.4"
	natHost   = "127.0.28.5" // appears only in broker addresses, like the address of a broker behind NAT
)

// bulkPrefix begins the names of topics that only serve to reach a limit.
const bulkPrefix = "bulk-"

// timedOut matches the remarks of requests that the cluster has neither carried out in time nor refused.
var timedOut = regexp.MustCompile(`may or may not have been made|no answer from the group|no leader can be reached`)

// scenario sends requests that lead to every kind of log entry, and that use every rule about the host of a broker. Each
// rule gets a broker of its own, so that later requests do not hide its effect. After the first error, a scenario sends
// nothing more.
type scenario struct {
	ctx    context.Context
	node   *harness.Node
	round  string                    // begins all names, so that a cluster can play the scenario several times
	rounds int                       // number of rounds that have begun
	conns  map[string]*rocketmq.Conn // by the host that they come from
	err    error
}

func newScenario(ctx context.Context, n *harness.Node) *scenario {
	return &scenario{ctx: ctx, node: n, conns: map[string]*rocketmq.Conn{}}
}

// close closes all connections. The servers then remove the brokers.
func (s *scenario) close() {
	for _, c := range s.conns {
		c.Close()
	}
	clear(s.conns)
}

// begin changes the settings and restores a backup. The restore comes first, because it replaces all tables.
func (s *scenario) begin() {
	s.round = "first"
	// With the default of historyAddressDays, the recorded history would change after a month. This is the maximum.
	s.set("historyAddressDays=3650", "maxTopicsPerRegistration="+strconv.Itoa(maxTopics), "enableControllerInNamesrv=true")
	restored := s.broker("restored", natHost)
	restored.Type = typeInName
	s.register(ownHost, restored, "a", "b", "FIFO")
	s.must(ownHost, rocketmq.PutKV("first", "restored", "in the backup"))
	backup := s.admin(http.MethodGet, "/v1/snapshot", "")
	s.must(ownHost, rocketmq.PutKV("first", "restored", "after the backup"))
	s.admin(http.MethodPut, "/v1/snapshot?force=true", string(backup))
}

// play sends the requests of one round.
func (s *scenario) play(round string) {
	s.round, s.rounds = round, s.rounds+1
	for _, part := range []func(){
		s.keys, s.brokers, s.permissions, s.lostTopics, s.deletedTopics, s.droppedTopics, s.actingMasterTopics,
		s.promotedSlave, s.misconfiguredMembers,
		s.foreignRegistrations, s.replacedHosts, s.singleTopics, s.typedTopics, s.topicLimits,
		s.groupHistory, s.elections, s.verifiedMembers, s.pendingMembers, s.policies, s.views, s.fullTables,
	} {
		part()
	}
}

// try sends a request from a host, and accepts any response. It is for requests that only some releases refuse.
func (s *scenario) try(host string, f *rocketmq.Frame) *rocketmq.Frame {
	response := &rocketmq.Frame{Code: rocketmq.SystemError}
	if s.err == nil && s.conns[host] == nil {
		var c *rocketmq.Conn
		if c, s.err = rocketmq.DialFrom(s.ctx, host, s.node.Client); s.err == nil {
			s.conns[host] = c
		}
	}
	if s.err != nil {
		return response
	}
	got, err := untilDecided(s.ctx, func() (*rocketmq.Frame, error) { return s.conns[host].Call(s.ctx, f) })
	if s.err = err; err != nil {
		return response
	}
	return got
}

// untilDecided repeats a request while the peer answers that it has timed out, for at most 30 seconds. A peer gives up
// after 2.5 s, and a disk that is shared with other programs can stall for longer. A refusal is never repeated.
func untilDecided(ctx context.Context, request func() (*rocketmq.Frame, error)) (response *rocketmq.Frame, err error) {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	undecided := harness.Poll(ctx, func() error {
		if response, err = request(); err == nil && timedOut.MatchString(response.Remark) {
			return rocketmq.ErrorOf(response, nil)
		}
		return nil
	})
	return response, cmp.Or(err, undecided)
}

// must sends a request from a host. The response must be a success.
func (s *scenario) must(host string, f *rocketmq.Frame) *rocketmq.Frame {
	response := s.try(host, f)
	if s.err == nil && response.Code != rocketmq.Success {
		s.err = fmt.Errorf("request %d %.100v from %s: code %d: %s", f.Code, f.Fields, host, response.Code, response.Remark)
	}
	return response
}

// admin sends a request to the HTTP API. The response must be a success.
func (s *scenario) admin(method, path, body string) (response []byte) {
	if s.err == nil {
		response, s.err = call(s.ctx, s.node, method, path, []byte(body))
	}
	return response
}

// await calls a function until it returns nil, for at most 30 seconds.
func (s *scenario) await(try func() error) {
	if s.err == nil {
		ctx, cancel := context.WithTimeout(s.ctx, 30*time.Second)
		defer cancel()
		s.err = harness.Poll(ctx, try)
	}
}

// set changes settings, each of the form KEY=VALUE.
func (s *scenario) set(settings ...string) {
	var body strings.Builder
	for _, setting := range settings {
		key, value, _ := strings.Cut(setting, "=")
		fmt.Fprintf(&body, ",%q:%q", key, value)
	}
	s.admin(http.MethodPatch, "/v1/config", "{"+body.String()[1:]+"}")
}

// broker returns a master with an address at the given host.
func (s *scenario) broker(name, host string) *rocketmq.Registration {
	return &rocketmq.Registration{Cluster: s.round, Broker: s.round + "-" + name, Addr: s.addr(host), TimeoutMS: 600_000}
}

// addr returns a new address at a host. Nobody listens there.
func (s *scenario) addr(host string) string {
	port, err := rocketmq.FreePort()
	s.err = cmp.Or(s.err, err)
	return host + ":" + strconv.Itoa(port)
}

// register registers a broker with a new data version and the given topics, see [withTopics].
func (s *scenario) register(host string, b *rocketmq.Registration, topics ...string) {
	s.must(host, withTopics(b, topics...))
}

// withTopics gives a broker a new data version and other topics, and returns its registration. The names of the topics
// begin with that of the broker. A peer logs such a registration of a known broker even if the tables then refuse it,
// but only if it has at least two topics.
func withTopics(b *rocketmq.Registration, topics ...string) *rocketmq.Frame {
	b.Counter++
	b.Topics = nil
	for _, name := range topics {
		b.Topics = append(b.Topics, topicOf(b, name))
	}
	return b.Frame()
}

// withBulk is like [withTopics] for the topics with the numbers from first to last.
func withBulk(b *rocketmq.Registration, first, last int) *rocketmq.Frame {
	b.Counter++
	b.Topics = nil
	for i := first; i <= last; i++ {
		b.Topics = append(b.Topics, fmt.Sprintf("%s%s-%04d", bulkPrefix, b.Broker, i))
	}
	return b.Frame()
}

func topicOf(b *rocketmq.Registration, name string) string { return b.Broker + "-" + name }

// static returns a value for the field Static of a registration.
func static(b *rocketmq.Registration, topic string, epoch int) map[string]int {
	return map[string]int{topicOf(b, topic): epoch}
}
