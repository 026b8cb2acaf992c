//go:build long

package threehosts

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/systemtest/harness"
)

const awaitHealth = "until ./namesrv cluster health; do sleep 1; done"

// operator follows the page. Each step takes the heading of its section.
type operator struct {
	page
	traffic *traffic
}

// TestLifecycle follows the page from deployment to recovery. No send may fail, no acknowledged message or KV write
// may be lost, and a new client must get its route after each step.
func TestLifecycle(t *testing.T) {
	if os.Getenv("LAB") == "" {
		t.Fatal("run this test with scripts/three-hosts-test")
	}
	harness.NeedJava(t, rocketmq.V550)
	o := &operator{page: page{t: t, used: map[blockID]bool{}}}
	o.run("Deploy", 1, 2, 3)
	for _, step := range []struct {
		section string
		run     func(section string)
		voters  []string
	}{
		{"Connect brokers", o.connectBroker, hosts},
		{addressSection, o.giveOneAddress, hosts},
		{drillSection, o.drillWithFaults, hosts},
		{"Open the web UI", o.openWebUI, hosts},
		{"Add a peer", func(section string) { o.run(section, 1, 2, 3) }, []string{host1, host2, host3, host4}},
		{"Remove a peer", o.removePeer, hosts},
		{"Replace a dead host", o.replaceLeader, hosts},
		{"Upgrade", o.upgrade, hosts},
		{"Back up and restore", o.backUpAndRestore, hosts},
		{accessSection, o.enableAccessControl, hosts},
		{"Rotate the secret", o.rotateSecret, hosts},
		{"Recover from one volume", o.recoverFromOneVolume, hosts},
		{"Enable TLS", o.enableTLS, hosts},
		{"Collect diagnostics", o.collectDiagnostics, hosts},
		{"Settings", o.usePropertiesFile, hosts},
	} {
		begin := time.Now()
		step.run(step.section)
		o.traffic.check(step.voters...)
		o.checkVoters(step.voters)
		t.Logf("=== %s: %v", step.section, harness.Since(begin))
	}
	o.traffic.finish()
	o.useAnotherPort("Use another client port")
	o.checkAllUsed()
}

// connectBroker creates the access keys ahead of their section, so that the broker signs from the start. Restarting
// the only broker later would make sends fail.
func (o *operator) connectBroker(section string) {
	o.run(accessSection, 1)
	signing := strings.ReplaceAll(o.block(accessSection, "properties", 1).Text, "SECRET", o.key("brokers").Secret)
	options := strings.Fields(on(o.t, workstation, o.commands(section, 2)+"printenv JAVA_OPT_EXT"))
	o.traffic = startTraffic(o.t, o.block(section, "properties", 1).Text+signing, options, o.key("ops"))
	harness.CheckWords(o.t, o.run(section, 1), brokerName)
}

// removePeer removes the fourth peer, adds it again, and then retires it.
func (o *operator) removePeer(section string) {
	o.run(section, 1)
	o.checkVoters(hosts)
	o.run("Add a peer", 3)
	o.checkVoters([]string{host1, host2, host3, host4})
	o.run(section, 1, 2)
	on(o.t, host4, "docker volume inspect namesrv-peer_backups")
}

func (o *operator) replaceLeader(section string) {
	dead := o.leader()
	survivors := without(hosts, dead)
	lab(o.t, "erase", dead)
	o.traffic.check(survivors...)
	o.startNewHost(dead)
	on(o.t, survivors[0], strings.ReplaceAll(o.commands(section, 1), host2, dead))
}

// startNewHost boots an empty host, and starts its peer "as in Add a peer".
func (o *operator) startNewHost(host string) {
	lab(o.t, "boot", host)
	on(o.t, workstation, strings.ReplaceAll(o.commands("Add a peer", 1), host4, host))
	on(o.t, host, withPeerHost(o.commands("Add a peer", 2), host))
	on(o.t, host, o.commands(addressSection, 2))
}

// restart gives a host its turn in a rolling restart, after the commands that change its settings.
func (o *operator) restart(host, changes string) {
	const started = "docker inspect -f '{{.State.StartedAt}}' namesrv-peer-namesrv-1"
	before := on(o.t, host, started)
	on(o.t, host, changes+o.commands("Rolling restart", 1))
	if on(o.t, host, started) == before {
		o.t.Fatalf("the peer on %s has not restarted", host)
	}
}

// upgrade installs the same source under the page's next version. systemtest/releases covers earlier releases.
func (o *operator) upgrade(section string) {
	next := regexp.MustCompile(`\d+\.\d+\.\d+`).FindString(o.commands(section, 1))
	on(o.t, workstation, fmt.Sprintf(`sed -i -E 's/(release = "|namesrv:)[0-9.]+/\1%s/' %s`,
		next, "cmd/namesrv/version.go deploy/compose/compose.yaml"))
	for number := 1; number <= 3; number++ {
		o.run(section, number)
		on(o.t, host3, "./namesrv status") // must work on a host that still waits for its turn
	}
	o.traffic.reportDuring("rolling upgrade", func() {
		for _, host := range hosts {
			o.restart(host, "")
			o.traffic.checkRoute(hosts...)
			harness.CheckWords(o.t, on(o.t, host, "docker compose exec -T namesrv namesrv version"), next)
		}
	}, singleAddrs...)
}

// backUpAndRestore pauses the KV writer, because a restore is meant to undo later writes.
func (o *operator) backUpAndRestore(section string) {
	o.traffic.writer.stop()
	on(o.t, host1, "./namesrv kv put backup written before")
	harness.CheckWords(o.t, o.run(section, 1), "Z.save", "digest")
	o.run(section, 2)
	on(o.t, host1, "./namesrv kv put backup written after")
	o.run(section, 3)
	harness.CheckWords(o.t, on(o.t, host1, "./namesrv kv get backup written"), "before")
	o.traffic.writer.start()
}

// recoverFromOneVolume pauses the KV writer, because a recovery keeps only the writes that reached the survivor.
func (o *operator) recoverFromOneVolume(section string) {
	o.traffic.writer.stop()
	o.traffic.writer.checkKept(host1)
	lab(o.t, "erase", host2)
	lab(o.t, "erase", host3)
	o.traffic.checkRoute(host1)
	o.run(section, 1)
	o.traffic.checkRoute(host1)
	o.traffic.writer.start()
	for _, host := range []string{host2, host3} {
		o.startNewHost(host)
		on(o.t, host, o.commands(accessSection, 2))
	}
	o.run(section, 2)
	o.checkEnforced()
}

type member struct {
	ID, Client    string
	Voter, Leader bool
}

func (o *operator) members() (members []member) {
	out, _ := lab(o.t, "on", host1, "namesrv-peer/namesrv cluster members -o json")
	if err := json.Unmarshal([]byte(out), &members); err != nil {
		o.t.Fatalf("%v: %s", err, out)
	}
	return members
}

func (o *operator) leader() string {
	members := o.members()
	i := slices.IndexFunc(members, func(m member) bool { return m.Leader })
	if i < 0 {
		o.t.Fatalf("no leader: %+v", members)
	}
	return members[i].ID
}

// checkVoters requires that exactly these hosts are members, and that each votes and advertises its own address.
func (o *operator) checkVoters(want []string) {
	matches := func(m member, host string) bool { return m.Voter && m.ID == host && m.Client == clientAddrs(host)[0] }
	if got := o.members(); !slices.EqualFunc(got, want, matches) {
		o.t.Fatalf("the members are %+v, want the voters %v", got, want)
	}
}
