//go:build long

package threehosts

import (
	"regexp"
	"strings"

	"namesrv/test/system/harness"
)

// deployAll stands for the page's instruction to deploy, where it gives no code block.
const deployAll = "deploy/compose/deploy 10.0.0.1 10.0.0.2 10.0.0.3\n"

// checkSummary requires that deploy has printed the page's lines for broker.conf, and the other two addresses.
func (o *operator) checkSummary(out string) {
	o.t.Helper()
	harness.CheckWords(o.t, out, strings.Fields(o.block("Connect brokers", "properties", 1).Text)...)
	harness.CheckWords(o.t, out, floatingAddr, "http://"+host1+":9874")
}

// processes identifies the running peer and keepalived of each host.
func (o *operator) processes(hosts ...string) (ids string) {
	for _, host := range hosts {
		ids += on(o.t, host, "docker inspect -f '{{.State.StartedAt}}' namesrv-peer-namesrv-1 && cat /run/keepalived.pid")
	}
	return ids
}

// withoutRestart requires that an operation leaves the peers and keepalived running on the given hosts.
func (o *operator) withoutRestart(hosts []string, operation func()) {
	o.t.Helper()
	before := o.processes(hosts...)
	operation()
	if after := o.processes(hosts...); after != before {
		o.t.Fatalf("something has restarted on %v. Before:\n%sAfter:\n%s", hosts, before, after)
	}
}

// deployAgain uses the README's command. It also imports the access keys, which need no restart either.
func (o *operator) deployAgain(string) {
	command := harness.PageBlocks(o.t, "../README.md", "bash")[0].Text
	o.withoutRestart(hosts, func() { o.checkSummary(on(o.t, workstation, command)) })
}

// startNewPeer runs the first block of a section, and returns the command that deploy prints to add the new peer.
func (o *operator) startNewPeer(section string, members []string) (join string) {
	o.withoutRestart(members, func() {
		join = regexp.MustCompile(`ssh .* cluster join .*\n`).FindString(o.run(section, 1))
	})
	return join
}

func (o *operator) addPeer(section string) {
	if join, want := o.startNewPeer(section, hosts), o.commands(section, 2); join != want {
		o.t.Fatalf("deploy prints %q, and the page has %q", join, want)
	}
	o.run(section, 2)
}

// replaceTwoHosts replaces all hosts but the first, each while it is the leader.
func (o *operator) replaceTwoHosts(section string) {
	for _, dead := range []string{host2, host3} {
		survivors := without(hosts, dead)
		on(o.t, dead, awaitHealth+"\n./namesrv cluster transfer "+dead)
		lab(o.t, "erase", dead)
		o.traffic.check(survivors...)
		lab(o.t, "boot", dead)
		join := o.startNewPeer(section, survivors)
		if want := strings.ReplaceAll(o.commands(section, 2), host2, dead); join != want {
			o.t.Fatalf("deploy prints %q, and the page has %q", join, want)
		}
		on(o.t, workstation, join)
	}
}

// restart gives a host its turn in the page's rolling restart.
func (o *operator) restart(host string) {
	const started = "docker inspect -f '{{.State.StartedAt}}' namesrv-peer-namesrv-1"
	before := on(o.t, host, started)
	harness.CheckWords(o.t, on(o.t, host, o.commands("Rolling restart", 1)), "This host is done.")
	if on(o.t, host, started) == before {
		o.t.Fatalf("the peer on %s has not restarted", host)
	}
}

func (o *operator) checkVersion(want string) {
	o.t.Helper()
	for _, host := range hosts {
		harness.CheckWords(o.t, on(o.t, host, "docker compose exec -T namesrv namesrv version"), want)
	}
}
