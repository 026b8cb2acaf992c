//go:build system || long

package operations

import (
	"crypto/rand"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/process"
	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const (
	bulkKeys = 40
	// Size of each stored value in bytes. A restore writes all values in a single Raft log entry. With this size, the
	// entry is almost as large as allowed.
	bulkValue = 100 << 10
	ghostName = "ghost"
	// Time limit until all brokers have registered again. They register every second, but a busy machine can delay
	// them.
	renewTime = 15 * time.Second
)

// restoreTest is a cluster whose data has changed since a backup was saved: one broker has unregistered, a key has
// another value, and the running brokers have one more topic.
type restoreTest struct {
	*harness.Cluster
	t     *testing.T
	file  string
	alive []rocketmq.Registration // current registrations of the running brokers

	took time.Duration // duration of a restore without any fault
}

// TestRestoreWhileTheLeaderIsKilled promises that a restore takes effect completely or not at all if the leader is
// killed meanwhile. The command "snapshot restore" prints whether the restore took effect. If it cannot find this out,
// it prints that the operator can repeat the restore. The test kills the leader at several moments, and sends the
// restore to the leader or to another peer. Running brokers are never missing in the responses of the peers, and their
// next registrations bring back their current topics.
func TestRestoreWhileTheLeaderIsKilled(t *testing.T) {
	harness.Parallel(t)
	r := newRestoreTest(t)
	done := harness.WatchBrokers(t, r.alive, r.Clients()...)
	defer done()
	r.measureRestore()
	effects, kills := 0, 4
	if harness.Long() {
		kills = 10
	}
	for i := range kills {
		if r.killLeader(float64(i)/float64(kills-1), i%3 == 2) {
			effects++
		}
	}
	t.Logf("%d kills: the restore took effect %d times", kills, effects)
	if effects == 0 {
		t.Error("no restore got through though the others had a majority")
	}
}

func newRestoreTest(t *testing.T) *restoreTest {
	r := &restoreTest{Cluster: harness.StartCluster(t), t: t, file: filepath.Join(t.TempDir(), "namesrv.save")}
	before := harness.Registrations("alive", 3, time.Minute)
	for _, b := range before {
		now := b
		now.Counter, now.Topics = 2, append(slices.Clone(b.Topics), b.Broker+"-new")
		r.alive = append(r.alive, now)
	}
	fleet := harness.StartFleet(t, r.Cluster, before, time.Second, r.Clients()...)
	conn := harness.Dial(t, r.Nodes[0].Client)
	for i := range bulkKeys {
		value := randomText(bulkValue)
		// Repeat a failed write, because these large values can cause an election on a busy machine.
		harness.Eventually(t, 30*time.Second, "a large value", func() error {
			return rocketmq.ErrorOf(conn.Call(harness.Context(t, 10*time.Second), rocketmq.PutKV("bulk", fmt.Sprint("key", i), value)))
		})
	}
	r.storeMark("saved")
	ghost := rocketmq.Registration{Cluster: "alive", Broker: ghostName, Addr: "239.9.9.9:10911", Topics: []string{ghostName, "ghost-more"}, Counter: 1, TimeoutMS: 3600000}
	leaving := harness.Dial(t, r.Nodes[1].Client)
	response, err := leaving.Call(harness.Context(t, 10*time.Second), ghost.Frame())
	if err := rocketmq.ErrorOf(response, err); err != nil {
		t.Fatal(err)
	}
	save(t, r.Nodes[2], r.file)
	r.changeData(ghost, leaving, fleet)
	return r
}

// changeData unregisters one broker, and registers all others with an additional topic. After that, the data of the
// cluster differs from the saved backup, so that a restore has something to change.
func (r *restoreTest) changeData(ghost rocketmq.Registration, conn *rocketmq.Conn, before *harness.Fleet) {
	r.t.Helper()
	response, err := conn.Call(harness.Context(r.t, 10*time.Second), ghost.Unregister())
	if err := rocketmq.ErrorOf(response, err); err != nil {
		r.t.Fatal(err)
	}
	conn.Close()
	// Each broker opens new connections and registers its new topic before it closes its old connections. Otherwise,
	// the peers would remove the broker, because it would have no connection for a moment.
	now := harness.NewFleet(r.t.Context(), r.alive, time.Second, r.Clients()...)
	r.t.Cleanup(now.Stop)
	for _, b := range r.alive {
		harness.Eventually(r.t, renewTime, b.Broker, func() error {
			return harness.Contains(harness.Query(r.t, r.Nodes[0].Client, rocketmq.RouteOf(b.Broker+"-new")).Body, b.Addr)
		})
	}
	before.Stop()
	for _, n := range r.Nodes {
		harness.Eventually(r.t, renewTime, "the saved broker is gone", func() error {
			return harness.Lacks(harness.Query(r.t, n.Client, rocketmq.ClusterInfo()).Body, `"`+ghost.Addr+`"`)
		})
	}
	r.storeMark("now")
}

func randomText(size int) string {
	raw := make([]byte, size/2)
	rand.Read(raw) // rand.Read never fails
	return fmt.Sprintf("%x", raw)
}

// storeMark stores a key-value entry that shows whether a peer has the restored data. Its value is "saved" in the
// backup, and "now" in the data that the restore replaces.
func (r *restoreTest) storeMark(value string) { harness.Put(r.t, r.Nodes[0].Client, "mark", value) }

// measureRestore measures how long a restore takes without any fault.
func (r *restoreTest) measureRestore() {
	r.t.Helper()
	begin := time.Now()
	harness.MustCommand(r.t, r.Nodes[0], "snapshot", "restore", r.file, "--rewind-routes")
	r.took = time.Since(begin)
	r.t.Logf("a restore that nothing disturbs takes %v", r.took.Round(time.Millisecond))
	if !r.isRestored() {
		r.t.Fatal("it did not take effect")
	}
}

// killLeader kills the leader during a restore, checks the result, and returns whether the restore took effect. The
// first argument says when to kill the leader, as a fraction of the usual duration of a restore.
func (r *restoreTest) killLeader(part float64, queryLeader bool) bool {
	r.t.Helper()
	r.prepareRestore()
	leader, others := harness.Leader(r.t, r.Cluster)
	queried := others[0]
	if queryLeader {
		queried = leader
	}
	sessions := r.openSessions(others)
	args := []string{"snapshot", "restore", r.file, "--rewind-routes", "-o", "json", "--admin", "http://" + queried.Admin}
	p, err := process.Start(process.Config{Path: harness.Binary(r.t), Args: args})
	if err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(p.Kill)
	at := r.await(part, p)
	leader.Kill()
	code, err := p.ExitCode(harness.Context(r.t, time.Minute))
	if err != nil {
		r.t.Fatal(err)
	}
	if err := leader.Start(r.t.Context()); err != nil {
		r.t.Fatal(err)
	}
	harness.AwaitReady(r.t, r.Nodes...)
	effect := r.isRestored()
	r.t.Logf("leader %s killed %s, %s was asked: exit code %d, took effect: %v %s", leader.ID, at, queried.ID, code, effect, strings.TrimSpace(p.Stderr()))
	r.checkVerdict(p, code, effect, others[1])
	r.checkAlike()
	sessions(r.t)
	return effect
}

// await waits until it is time to kill the leader, or until the restore command p ends. The time to wait is given as a
// fraction of the usual duration of a restore.
func (r *restoreTest) await(part float64, p *process.Process) string {
	wait := time.Duration(part * float64(r.took))
	select {
	case <-p.Done():
		return "after the end of the command"
	case <-time.After(wait):
		return fmt.Sprintf("after %v", wait.Round(time.Millisecond))
	}
}

// checkVerdict compares the output of the restore command with what really happened. If the command does not know
// whether the restore took effect, it must say that the restore can be repeated, and a second restore must succeed.
func (r *restoreTest) checkVerdict(p *process.Process, code int, effect bool, at *harness.Node) {
	r.t.Helper()
	switch {
	case code == 0 && effect:
	case code == 4 && strings.Contains(p.Stderr(), "run the same command again"):
		harness.MustCommand(r.t, at, "snapshot", "restore", r.file, "--rewind-routes")
		if !r.isRestored() {
			r.t.Error("the repeated restore did not take effect")
		}
	case (code == 1 || code == 3) && strings.Contains(p.Stderr(), "nothing was changed") && !effect:
	default:
		r.t.Errorf("exit code %d, took effect: %v: %s", code, effect, p.Stderr())
	}
	verdict := p.Stderr()
	if _, afterWarning, hasWarning := strings.Cut(verdict, "namesrv kv import FILE\n"); hasWarning {
		verdict = afterWarning
	}
	if strings.Count(verdict, "\n") > 1 {
		r.t.Errorf("more than one line: %s", p.Stderr())
	}
}

// isRestored reports whether the first peer has the restored data. It fails the test if the peer has only a part of it.
func (r *restoreTest) isRestored() bool {
	r.t.Helper()
	mark := harness.Query(r.t, r.Nodes[0].Client, rocketmq.GetKV(harness.Namespace, "mark")).Fields["value"]
	ghost := harness.Contains(harness.Query(r.t, r.Nodes[0].Client, rocketmq.RouteOf(ghostName)).Body, "239.9.9.9:10911") == nil
	if ghost != (mark == "saved") {
		r.t.Fatalf("a part of the backup: the mark is %q, the saved broker is there: %v", mark, ghost)
	}
	return ghost
}

// checkAlike waits until the running brokers have registered again, because the restore has replaced their current
// topics by those in the backup. Then it checks that all peers have the same data.
func (r *restoreTest) checkAlike() {
	r.t.Helper()
	for _, n := range r.Nodes {
		for _, b := range r.alive {
			harness.Eventually(r.t, renewTime, b.Broker+" at "+n.ID, func() error {
				return harness.Contains(harness.Query(r.t, n.Client, rocketmq.RouteOf(b.Broker+"-new")).Body, b.Addr)
			})
		}
	}
	restored := r.isRestored()
	equalTables(r.t, r.Nodes...)
	harness.SameResponses(r.t, r.Clients(), []string{"alive-0", "alive-2-new"})
	if restored != r.isRestored() {
		r.t.Error("the tables changed while nobody changed them")
	}
}

// prepareRestore unregisters the broker that the last restore has brought back, and changes the key-value entry "mark"
// again. The next restore then has something to change.
func (r *restoreTest) prepareRestore() {
	r.t.Helper()
	ghost := rocketmq.Registration{Cluster: "alive", Broker: ghostName, Addr: "239.9.9.9:10911"}
	if err := rocketmq.ErrorOf(harness.Query(r.t, r.Nodes[0].Client, ghost.Unregister()), nil); err != nil {
		r.t.Fatal(err)
	}
	r.storeMark("now")
	if r.isRestored() {
		r.t.Fatal("the saved broker stays though it has left")
	}
}

// openSessions opens connections of simulated brokers to the given peers, which keep running during the test. The
// returned function checks that the restore has not closed these connections.
func (r *restoreTest) openSessions(nodes []*harness.Node) (check func(t *testing.T)) {
	r.t.Helper()
	var conns []*rocketmq.Conn
	for _, n := range nodes {
		for range r.alive {
			conns = append(conns, harness.Dial(r.t, n.Client))
		}
	}
	renew := func(t *testing.T) error {
		for i, conn := range conns {
			response, err := conn.Call(harness.Context(t, 10*time.Second), r.alive[i%len(r.alive)].Frame())
			if errors.Is(err, rocketmq.ErrBroken) {
				t.Fatalf("the connection of a broker to a peer that lives on was cut: %v", err)
			}
			if err := rocketmq.ErrorOf(response, err); err != nil {
				return err
			}
		}
		return nil
	}
	harness.Eventually(r.t, renewTime, "first registrations", func() error { return renew(r.t) })
	return func(t *testing.T) {
		t.Helper()
		harness.Eventually(t, renewTime, "registrations over the same connections", func() error { return renew(t) })
		for _, conn := range conns {
			conn.Close()
		}
	}
}
