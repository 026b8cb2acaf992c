//go:build long

package threehosts

import (
	"fmt"
	"strings"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const drillSection = "Failover drill"

// The blocks of the drill.
const (
	checkAllAddresses = iota + 1
	findHolder
	freezeHolder
	checkFloatingIP
	resumeHolder
)

const hasMoved = "the address has moved"

// drillWithFaults shows that the drill fails for each fault that the peers cannot see, and passes after its remedy.
func (o *operator) drillWithFaults(string) {
	o.checkSystemdDrill()
	o.blockClientPort()
	o.denyChecks()
	o.drill()
	watch := harness.PageBlocks(o.t, "monitoring.md#Watch the clients' address", "sh")[0]
	harness.CheckWords(o.t, on(o.t, client, watch.Text), ledgerTopic)
}

// checkSystemdDrill requires that the blocks for systemd, which these hosts cannot run, differ from those for Compose
// only in how they reach the peer.
func (o *operator) checkSystemdDrill() {
	forSystemd := strings.NewReplacer("./namesrv", "namesrv",
		"docker compose pause", "sudo systemctl kill -s STOP namesrv",
		"docker compose unpause", "sudo systemctl kill -s CONT namesrv")
	for i, number := range []int{freezeHolder, resumeHolder} {
		got, want := o.block(drillSection, "shell", i+1).Text, forSystemd.Replace(o.commands(drillSection, number))
		if got != want {
			o.t.Errorf("the drill for systemd has %q, want %q", got, want)
		}
	}
}

// drill runs the drill as written, and requires that it passes.
func (o *operator) drill() {
	for _, host := range hosts {
		o.awaitCheck(host, "ready", "succeeded")
	}
	holder := o.awaitHolder(hosts...)
	harness.CheckWords(o.t, o.run(drillSection, checkAllAddresses), brokerName)
	if found := o.run(drillSection, findHolder); strings.Count(found, floatingIP) != 1 {
		o.t.Fatalf("want the floating IP on one host:\n%s", found)
	}
	harness.CheckWords(o.t, on(o.t, holder, o.commands(drillSection, freezeHolder)), hasMoved)
	o.awaitHolder(without(hosts, holder)...) // both others may take the address for a moment
	harness.CheckWords(o.t, o.run(drillSection, checkFloatingIP), brokerName)
	o.resume(holder)
}

// resume also waits out the second after a pause, in which a peer refuses requests that may have waited too long.
func (o *operator) resume(host string) {
	on(o.t, host, o.commands(drillSection, resumeHolder))
	harness.Eventually(o.t, limit, "a write at "+host, func() error {
		write := o.traffic.writer.key.Sign(rocketmq.PutKV("drill", "resumed", host))
		return rocketmq.ErrorOf(harness.Try(o.t, clientAddrs(host)[0], write))
	})
}

// failingCheck runs one of the drill's checks, requires exit code 1, and returns the output.
func (o *operator) failingCheck(block int) string {
	o.t.Helper()
	out := on(o.t, client, "set +e\n"+o.commands(drillSection, block)+"echo exit code $?")
	harness.CheckWords(o.t, out, "FAILED", "exit code 1\n")
	return out
}

// checkFailed requires that the output of "client check" reports a failure for exactly these addresses.
func (o *operator) checkFailed(out string, addrs ...string) {
	o.t.Helper()
	var failed []string
	for line := range strings.Lines(out) {
		if strings.HasPrefix(line, "FAILED") {
			failed = append(failed, line)
		}
	}
	if len(failed) != len(addrs) {
		o.t.Errorf("want failures for %v, got %q", addrs, failed)
	}
	harness.CheckWords(o.t, strings.Join(failed, ""), addrs...)
}

// blockClientPort drops new connections to the holder's client port. keepalived's checks still pass.
func (o *operator) blockClientPort() {
	const rule = "iptables %s INPUT -i eth0 -p tcp --dport 9876 --syn -j DROP"
	holder := o.awaitHolder(hosts...)
	on(o.t, holder, fmt.Sprintf(rule, "-I"))
	out := o.failingCheck(checkAllAddresses)
	o.checkFailed(out, floatingAddr, holder+":9876")
	harness.CheckWords(o.t, out, "firewall")

	on(o.t, holder, fmt.Sprintf(rule, "-D"))
	o.awaitHolder(holder)
	o.run(drillSection, checkAllAddresses)
}

// denyChecks keeps keepalived's scripts from connecting to the HTTP port on all hosts, as SELinux does.
func (o *operator) denyChecks() {
	const rule = "iptables %s OUTPUT -p tcp --dport 9874 -m owner --uid-owner nobody -j REJECT"
	for _, host := range hosts {
		on(o.t, host, fmt.Sprintf(rule, "-I"))
		o.awaitCheck(host, "ready", "failed")
		o.awaitCheck(host, "serving", "failed")
	}
	o.stoppedPeerLosesAddress()
	o.frozenPeerKeepsAddress()

	// Without the check "listening", which an operator's own configuration may lack, a stopped peer keeps the address.
	o.reloadKeepalived("sed '/^ *listening$/d' keepalived.conf")
	holder := o.awaitHolder(hosts...)
	on(o.t, holder, "docker compose stop")
	out := o.failingCheck(checkFloatingIP)
	o.checkFailed(out, floatingAddr)
	harness.CheckWords(o.t, out, "keepalived")

	for _, host := range hosts {
		on(o.t, host, fmt.Sprintf(rule, "-D")) // stands for "setsebool -P keepalived_connect_any 1"
	}
	o.awaitHolder(without(hosts, holder)...)
	o.run(drillSection, checkFloatingIP)
	on(o.t, holder, "docker compose up -d\n"+awaitHealth)
	o.reloadKeepalived("cat keepalived.conf")
}

func (o *operator) stoppedPeerLosesAddress() {
	holder := o.awaitHolder(hosts...)
	on(o.t, holder, "docker compose stop")
	o.awaitHolder(without(hosts, holder)...)
	o.run(drillSection, checkFloatingIP)
	on(o.t, holder, "docker compose up -d\n"+awaitHealth)
}

func (o *operator) frozenPeerKeepsAddress() {
	holder := o.awaitHolder(hosts...)
	if out := on(o.t, holder, o.commands(drillSection, freezeHolder)+"true"); strings.Contains(out, hasMoved) {
		o.t.Error("the drill passes although keepalived's checks are denied")
	}
	out := o.failingCheck(checkFloatingIP)
	o.checkFailed(out, floatingAddr)
	harness.CheckWords(o.t, out, "keepalived")
	o.resume(holder)
}

// reloadKeepalived restarts keepalived on all hosts, with the configuration that a command prints.
func (o *operator) reloadKeepalived(command string) {
	for _, host := range hosts {
		on(o.t, host, command+" > /etc/keepalived/keepalived.conf\nsystemctl restart keepalived")
	}
}

// awaitCheck waits until the running keepalived of a host has last logged this result for one of its scripts.
func (o *operator) awaitCheck(host, script, result string) {
	name := "VRRP_Script(" + script + ") "
	harness.Eventually(o.t, limit, name+result+" on "+host, func() error {
		log, _ := lab(o.t, "on", host, "cat keepalived.log")
		log = log[max(0, strings.LastIndex(log, "Starting Keepalived")):]
		if last := strings.LastIndex(log, name); last < 0 || !strings.HasPrefix(log[last:], name+result) {
			return fmt.Errorf("its log is:\n%s", log)
		}
		return nil
	})
}
