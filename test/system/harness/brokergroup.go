package harness

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"namesrv/internal/testutil/process"
	"namesrv/internal/testutil/rocketmq"
)

// BrokerGroup is a group of real brokers in controller mode, and producers that continuously send messages to the master.
// The brokers acknowledge a message when all in-sync replicas have it.
type BrokerGroup struct {
	Controllers []string // addresses of all controllers

	name        string // name of the broker group, and also of its topic
	nameServers []string
	properties  []string                    // further settings of the brokers
	key         rocketmq.Key                // signs the requests to the brokers; empty if they check no keys
	brokers     map[string]*rocketmq.Broker // brokers by address
	deposed     []deposed                   // masters that were replaced while they were paused
	cancel      context.CancelFunc          // ends the producers
	wg          sync.WaitGroup
	sent        atomic.Int64 // number of messages so far

	mu      sync.Mutex // guards the fields below
	acked   []message
	longest time.Duration // longest time between two acknowledged messages since the last fault
	failed  []error
}

// bytesPerSecond limits what one producer sends on average, because the brokers keep all messages on the disk.
const bytesPerSecond = 1 << 20

type message struct {
	id, body      string
	broker        string // address of the broker that acknowledged it
	queue, offset string // position that the broker acknowledged
	sent, at      time.Time
}

func (m message) String() string {
	return fmt.Sprintf("%s (broker %s, queue %s, offset %s, ID %s, acknowledged at %s)",
		m.body, m.broker, m.queue, m.offset, m.id, m.at.Format("15:04:05.000"))
}

// deposed is a period in which a resumed broker may still have acted as master, although it had been replaced.
type deposed struct {
	broker            *rocketmq.Broker
	resumed, rejoined time.Time
}

// StartBrokerGroup starts the given number of brokers, and producers that send messages to them. The brokers have the
// settings that docs/failover.md recommends for a group of this size, and the given ones.
func StartBrokerGroup(t *testing.T, size int, nameServers, controllers []string, properties ...string) *BrokerGroup {
	t.Helper()
	return (&BrokerGroup{Controllers: controllers, nameServers: nameServers, properties: properties}).start(t, size)
}

// StartBrokerGroupWithKeys is like [StartBrokerGroup], but the brokers check keys, and the producers sign their messages.
// The name servers need [BrokerKeyFlags].
func StartBrokerGroupWithKeys(t *testing.T, size int, nameServers, controllers []string) *BrokerGroup {
	t.Helper()
	return (&BrokerGroup{Controllers: controllers, nameServers: nameServers, key: rocketmq.BrokerKey}).start(t, size)
}

func (g *BrokerGroup) start(t *testing.T, size int) *BrokerGroup {
	t.Helper()
	g.name, g.brokers = fmt.Sprint("group-of-", size), map[string]*rocketmq.Broker{}
	config := rocketmq.BrokerConfig{
		Name: g.name, NameServers: g.nameServers, Topics: []string{g.name}, CheckKeys: g.key != rocketmq.Key{},
		Properties: []string{"enableControllerMode=true", "allAckInSyncStateSet=true", "haSendHeartbeatInterval=1500",
			"controllerAddr=" + strings.Join(g.Controllers, ";")},
	}
	config.Properties = append(config.Properties, g.properties...)
	if size > 2 {
		config.Properties = append(config.Properties, "minInSyncReplicas=2")
	}
	for _, b := range StartBrokers(t, slices.Repeat([]rocketmq.BrokerConfig{config}, size)...) {
		g.brokers[b.Addr] = b
	}
	g.cancel = func() {}
	t.Cleanup(g.stop)
	g.Send(t, 4, 0)
	return g
}

// Send replaces the producers by the given number, whose messages have at least size bytes. It waits for the first message.
func (g *BrokerGroup) Send(t *testing.T, producers, size int) {
	t.Helper()
	g.stop()
	master, padding := g.AwaitInSync(t).Addr, strings.Repeat(" ", size)
	ctx, cancel := context.WithCancel(t.Context())
	g.cancel = cancel
	for producer := range producers {
		g.wg.Go(func() { g.sendMessages(ctx, producer, padding, append([]string{master}, g.addrsExcept(master)...)) })
	}
	g.AwaitMessage(t)
}

func (g *BrokerGroup) stop() {
	g.cancel()
	g.wg.Wait()
}

// addrsExcept returns the addresses of all brokers except the given one.
func (g *BrokerGroup) addrsExcept(addr string) (all []string) {
	for a := range g.brokers {
		if a != addr {
			all = append(all, a)
		}
	}
	return all
}

// sendMessages sends messages to the broker group until ctx ends. Only the master accepts messages. Therefore, after a
// failure, the next message goes to another broker.
//
// Each producer waits a different time for a response. Therefore, when a paused master is resumed, some producers still
// get its late responses.
func (g *BrokerGroup) sendMessages(ctx context.Context, producer int, padding string, addrs []string) {
	pool := &Pool{Timeout: tryTimeout + time.Duration(producer)*300*time.Millisecond}
	defer pool.Close()
	for turn := 0; ctx.Err() == nil; {
		body := fmt.Sprintf("<message %d of producer %d>", g.sent.Add(1), producer)
		broker, sent := addrs[turn%len(addrs)], time.Now()
		response, err := pool.Call(context.WithoutCancel(ctx), broker, g.key.Sign(rocketmq.SendMessage(g.name, body+padding)))
		if err = rocketmq.ErrorOf(response, err); err != nil {
			g.record(message{body: body}, err)
			turn++
		} else {
			g.record(message{
				id: response.Fields["msgId"], body: body, broker: broker, sent: sent, at: time.Now(),
				queue: response.Fields["queueId"], offset: response.Fields["queueOffset"],
			}, nil)
		}
		sleep(ctx, 5*time.Millisecond+rand.N(1+2*time.Duration(len(padding))*time.Second/bytesPerSecond))
	}
}

func (g *BrokerGroup) record(m message, err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if err != nil {
		g.failed = append(g.failed, fmt.Errorf("%s: %w", m.body, err))
		return
	}
	if len(g.acked) > 0 {
		g.longest = max(g.longest, m.at.Sub(g.acked[len(g.acked)-1].at))
	}
	g.acked = append(g.acked, m)
}

// Failed returns the errors of all messages that the brokers did not acknowledge.
func (g *BrokerGroup) Failed() []error {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.failed
}

// AwaitMessage waits until a broker acknowledges a message that was sent after this call.
func (g *BrokerGroup) AwaitMessage(t *testing.T) {
	t.Helper()
	began := time.Now()
	Eventually(t, time.Minute, "an acknowledged message", func() error {
		g.mu.Lock()
		defer g.mu.Unlock()
		if len(g.acked) == 0 || g.acked[len(g.acked)-1].at.Before(began) {
			return fmt.Errorf("errors: %.300v", g.failed)
		}
		return nil
	})
}

// AwaitInSync waits until the controller reports that all brokers are in sync, which means that each of them has every
// acknowledged message. It returns this report, which also contains the address of the master.
func (g *BrokerGroup) AwaitInSync(t *testing.T) (e rocketmq.Elected) {
	t.Helper()
	Eventually(t, 2*time.Minute, "all brokers in sync", func() error {
		response, err := Try(t, g.Controllers[0], rocketmq.GroupMember{Group: g.name}.Info())
		if err != nil {
			return err
		}
		if e, err = rocketmq.ElectedIn(response); err == nil && (e.Master == 0 || len(e.InSync) < len(g.brokers)) {
			err = fmt.Errorf("%+v", e)
		}
		return err
	})
	return e
}

// Name returns the name of the broker group.
func (g *BrokerGroup) Name() string { return g.name }

// Pair waits until both brokers of a group of two are in sync, and returns them.
func (g *BrokerGroup) Pair(t *testing.T) (master, slave *rocketmq.Broker) {
	t.Helper()
	addr := g.AwaitInSync(t).Addr
	return g.brokers[addr], g.brokers[g.addrsExcept(addr)[0]]
}

// AwaitMessageAt waits until the given broker acknowledges a message after this call. It returns the longest time
// without any acknowledged message from since until then.
func (g *BrokerGroup) AwaitMessageAt(t *testing.T, broker *rocketmq.Broker, since time.Time) (longest time.Duration) {
	t.Helper()
	began := time.Now()
	Eventually(t, time.Minute, "a message acknowledged by "+broker.Addr, func() error {
		g.mu.Lock()
		defer g.mu.Unlock()
		last := len(g.acked) - 1
		if m := g.acked[last]; m.broker != broker.Addr || m.at.Before(began) {
			return fmt.Errorf("the last one was acknowledged by %s at %v", m.broker, m.at.Format(time.TimeOnly))
		}
		for i := last; i > 0 && g.acked[i].at.After(since); i-- {
			longest = max(longest, g.acked[i].at.Sub(g.acked[i-1].at))
		}
		return nil
	})
	return longest.Round(time.Millisecond)
}

// Lose sends a signal such as SIGKILL or SIGSTOP to the master, and waits until the routes at all given name servers
// show another master. Then it starts or resumes the old master.
func (g *BrokerGroup) Lose(t *testing.T, how string, sig syscall.Signal, nameServers ...string) {
	t.Helper()
	old := g.brokers[g.AwaitInSync(t).Addr]
	g.mu.Lock()
	g.longest = 0
	g.mu.Unlock()
	began := time.Now()
	if err := old.Signal(sig); err != nil {
		t.Fatal(err)
	}
	Eventually(t, time.Minute, "the new master in all routes", func() error {
		for _, addr := range nameServers {
			response, err := Try(t, addr, rocketmq.RouteOf(g.name))
			if err != nil {
				return err
			}
			if !slices.ContainsFunc(g.addrsExcept(old.Addr), func(addr string) bool { return Contains(response.Body, fmt.Sprintf(`"0":%q`, addr)) == nil }) {
				return fmt.Errorf("%s still shows the old master", addr)
			}
		}
		return nil
	})
	replaced := Since(began)
	g.AwaitMessage(t)
	returned := time.Now()
	if sig != process.SIGSTOP {
		g.Restart(t, old, nameServers...)
	} else if err := old.Signal(process.SIGCONT); err != nil {
		t.Fatal(err)
	}
	registered := time.Now()
	g.AwaitInSync(t)
	g.mu.Lock()
	defer g.mu.Unlock()
	if sig == process.SIGSTOP {
		g.deposed = append(g.deposed, deposed{broker: old, resumed: returned, rejoined: time.Now()})
	}
	t.Logf("master %s: replaced in all routes after %v, no message acknowledged for %v, in sync again %v after it has registered",
		how, replaced, g.longest.Round(time.Millisecond), Since(registered))
}

// Restart starts a broker of the group again, and waits until it has registered with the given name servers.
func (g *BrokerGroup) Restart(t *testing.T, b *rocketmq.Broker, nameServers ...string) {
	t.Helper()
	b.Kill()                         // waits until the process has exited
	ctx := Context(t, 6*time.Minute) // a start can take minutes on a busy machine
	again, err := b.Restart(ctx)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(again.Kill)
	g.brokers[b.Addr] = again
	if err := again.AwaitRegistered(ctx, nameServers...); err != nil {
		t.Fatal(err)
	}
}

// wasAckedIsolated reports whether a message falls under the one loss that no controller can prevent, see
// docs/reference/controller.md#which-messages-can-be-lost: a master that had already been replaced acknowledged it, and
// that broker's own log shows that it had dropped all slaves from its in-sync set by then.
func (g *BrokerGroup) wasAckedIsolated(t *testing.T, m message) bool {
	t.Helper()
	at := slices.IndexFunc(g.deposed, func(d deposed) bool {
		return d.broker.Addr == m.broker && m.at.After(d.resumed) && m.at.Before(d.rejoined)
	})
	if at < 0 {
		return false
	}
	d := g.deposed[at]
	changes, err := d.broker.SyncSetChanges()
	if err != nil {
		t.Fatal(err)
	}
	const precision = time.Second // of the times in the log
	return slices.ContainsFunc(changes, func(c rocketmq.SyncSetChange) bool {
		isIsolated := c.Size == 1 && !c.At.Before(d.resumed.Truncate(precision)) && !c.At.After(m.at)
		// In a larger group, minInSyncReplicas=2 makes the broker refuse sends that begin after this change.
		mayStore := len(g.brokers) == 2 || m.sent.Before(c.At.Add(precision))
		return isIsolated && mayStore
	})
}

// Check stops the producers. It fails the test if the current master does not have every acknowledged message, except
// for those that a replaced master provably acknowledged alone.
func (g *BrokerGroup) Check(t *testing.T) {
	t.Helper()
	g.stop()
	master := g.AwaitInSync(t).Addr
	missing, isolated := 0, 0
	for i, err := range g.lookUp(t, master) {
		switch m := g.acked[i]; {
		case err == nil:
		case g.wasAckedIsolated(t, m):
			isolated++
			t.Logf("%v is missing: a replaced master acknowledged it alone", m)
		default:
			missing++
			t.Errorf("%v is missing on the master %s of %s: %.200v", m, master, g.name, err)
		}
	}
	t.Logf("%d messages acknowledged, %d failed, %d missing; %d more lost by a replaced master that acknowledged alone",
		len(g.acked), len(g.failed), missing, isolated)
}

// lookUp asks a broker for every acknowledged message. The result has an error at the index of each missing one.
func (g *BrokerGroup) lookUp(t *testing.T, broker string) []error {
	t.Helper()
	const readers = 16 // one request after the other takes minutes on a busy machine
	conn, errs := Dial(t, broker), make([]error, len(g.acked))
	var wg sync.WaitGroup
	for first := range readers {
		wg.Go(func() {
			for i := first; i < len(g.acked); i += readers {
				response, err := conn.Call(t.Context(), g.key.Sign(rocketmq.ViewMessage(g.name, g.acked[i].id)))
				if errs[i] = rocketmq.ErrorOf(response, err); errs[i] == nil {
					errs[i] = Contains(response.Body, g.acked[i].body)
				}
			}
		})
	}
	wg.Wait()
	return errs
}
