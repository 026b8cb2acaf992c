//go:build long

package threehosts

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const (
	addressSection = "Give clients one address"

	floatingIP   = "10.0.0.50"
	floatingAddr = floatingIP + ":9876"
	balancerAddr = outside + ":9876"

	failoverTime = 5 * time.Second // after which no new client may fail
)

var singleAddrs = []string{floatingAddr, balancerAddr}

// giveOneAddress adds the load balancer to the floating IP, and takes their peer away in three ways. It starts with
// the only host that has not been replaced.
func (o *operator) giveOneAddress(section string) {
	haproxy := exec.CommandContext(o.t.Context(), "haproxy", "-db", "-f", "../../../deploy/haproxy/haproxy.cfg")
	if err := haproxy.Start(); err != nil {
		o.t.Fatal(err)
	}
	o.t.Cleanup(func() { _ = haproxy.Wait() }) // the context has killed it
	o.moveAddressTo(host1)
	o.powerOffHolder()
	user := on(o.t, client, fmt.Sprint("ps -o user= -p ", haproxy.Process.Pid))
	if strings.TrimSpace(user) != "haproxy" {
		o.t.Errorf("HAProxy runs as %s", user)
	}
	o.partitionHolder()
	o.loseQuorum()
	o.run(section, 1) // the manual installation, which later runs of deploy must accept
}

func without(all []string, host string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(other string) bool { return other == host })
}

// awaitHolder waits until only one host has the floating IP, and that is one of the candidates. All hosts must be up.
func (o *operator) awaitHolder(candidates ...string) string {
	var holders []string
	harness.Eventually(o.t, limit, "the floating IP", func() error {
		holders = slices.DeleteFunc(slices.Clone(hosts), func(host string) bool {
			addresses, _ := lab(o.t, "on", host, "ip address show to "+floatingIP)
			return addresses == ""
		})
		if len(holders) != 1 || !slices.Contains(candidates, holders[0]) {
			return fmt.Errorf("it is on %v, want one of %v", holders, candidates)
		}
		return nil
	})
	return holders[0]
}

// moveAddressTo starts keepalived only where it has stopped it, so it cannot hide that a host runs none.
func (o *operator) moveAddressTo(host string) {
	candidates := hosts
	for holder := o.awaitHolder(candidates...); holder != host; holder = o.awaitHolder(candidates...) {
		on(o.t, holder, "systemctl stop keepalived")
		defer on(o.t, holder, "systemctl start keepalived")
		candidates = without(candidates, holder)
	}
}

// powerOffHolder powers off the host that has both the floating IP and the leader. Clients with the plain list of
// peers run too, for comparison.
func (o *operator) powerOffHolder() {
	all := append([]string{nameServers()}, singleAddrs...)
	clients := o.traffic.startNewClients(all...)
	dead := o.awaitHolder(hosts...)
	on(o.t, dead, "./namesrv cluster transfer "+dead)
	if o.leader() != dead || o.awaitHolder(hosts...) != dead {
		o.t.Fatalf("%s does not have both the leader and the floating IP", dead)
	}
	lost := time.Now()
	lab(o.t, "unplug", dead)
	settled := lost.Add(failoverTime)
	for _, addr := range singleAddrs {
		clients.first(1, "producer", addr, settled)
		o.checkUpdateTopic(addr)
	}
	for _, addr := range all {
		later := slices.Concat(clients.first(40, "producer", addr, settled), clients.first(5, "consumer", addr, settled))
		clients.report("first 5 s of a power failure, "+addr, lost, clients.between(addr, lost, settled))
		if clients.report("later, "+addr, lost, later) > 0 && addr != nameServers() {
			o.t.Errorf("new clients of %s failed after the failover", addr)
		}
	}
	clients.Kill()
	lab(o.t, "boot", dead)
	on(o.t, dead, awaitHealth)
	o.awaitHolder(without(hosts, dead)...)
}

func (o *operator) checkUpdateTopic(addr string) {
	out, err := rocketmq.MQAdmin(harness.Context(o.t, limit), rocketmq.Default,
		"updateTopic", "-n", addr, "-c", "DefaultCluster", "-t", "by-mqadmin")
	if err != nil || !strings.Contains(out, "success") || strings.Contains(out, "Exception") {
		o.t.Errorf("mqadmin at %s: %v\n%s", addr, err, out)
	}
}

// partitionHolder blocks only the peer port, so keepalived and the load balancer still reach the host.
func (o *operator) partitionHolder() {
	const rules = "ip rule %[1]s dport 9875 blackhole && ip rule %[1]s sport 9875 blackhole\n"
	host := o.awaitHolder(hosts...)
	on(o.t, host, fmt.Sprintf(rules, "add"))
	o.awaitHolder(without(hosts, host)...)
	o.awaitServed(rocketmq.PutKV("partition", "needs", "a quorum"))
	on(o.t, host, fmt.Sprintf(rules, "delete")+awaitHealth)
}

// loseQuorum stops the peer that has the floating IP, and then the next one. The last peer also restarts.
func (o *operator) loseQuorum() {
	running := hosts
	for len(running) > 1 {
		host := o.awaitHolder(running...)
		on(o.t, host, "docker compose stop")
		running = without(running, host)
	}
	o.awaitServed(rocketmq.RouteOf(ledgerTopic))
	on(o.t, running[0], "docker compose restart")
	o.awaitServed(rocketmq.RouteOf(ledgerTopic))
	for _, host := range hosts {
		on(o.t, host, "docker compose up -d")
	}
	on(o.t, host1, awaitHealth)
}

// awaitServed waits until a request succeeds on enough consecutive connections to reach every backend.
func (o *operator) awaitServed(request *rocketmq.Frame) {
	harness.Eventually(o.t, limit, "a response", func() error {
		for _, addr := range slices.Repeat(singleAddrs, 2*len(hosts)) {
			if err := rocketmq.ErrorOf(harness.Try(o.t, addr, request)); err != nil {
				return fmt.Errorf("%s: %w", addr, err)
			}
		}
		return nil
	})
}
