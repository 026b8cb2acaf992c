//go:build system || long

package slips

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"testing"

	"namesrv/test/system/harness"
)

// moment says when a slip is made.
type moment int

const (
	atRestart   moment = iota // of a member of a healthy cluster
	atBootstrap               // before the first start of all peers
	atJoin                    // before the first start of ns3, which is then added to ns1 and ns2
	afterGrowth               // like atRestart, but ns1 began as a single server, whose volume is saved in data.single
)

// slip is a row of the table. If it expects neither a refusal nor a finding, the slip must be harmless.
type slip struct {
	name  string
	quick bool // the system tier runs it too
	when  moment
	on    string // node IDs of the affected peers; ns3 by default

	// The affected peers are stopped, changed in this order, and started.
	shell   string      // commands to run on their hosts
	without string      // flags to remove
	flags   string      // flags to add or replace
	change  func(*site) // anything else
	then    func(*site) // runs after the start

	refused     []string // words of the error with which the affected peers exit
	joinRefused []string // words of the error of "cluster join"
	finding     string   // rule that doctor reports
	words       []string // in the title or the fix of that finding
	doctorAt    string   // node IDs of the peers that must report it; by default, all that are not affected
	out         string   // node IDs of the peers that need not serve clients, besides refused ones
	withheld    bool     // the cluster must not hand out the wrong client address

	// To undo the slip, the affected peers are stopped, and started with their former flags and hosts.
	undo string // commands to run on their hosts in between
}

func words(list ...string) []string { return list }

// TestSlips promises that a slip is harmless, or is refused or reported with its true cause, and that undoing it heals
// the cluster.
func TestSlips(t *testing.T) {
	for _, row := range slices.Concat(peerAddressSlips, clientAddressSlips, directorySlips, settingSlips, correctChanges) {
		if !row.quick && !harness.Long() {
			continue
		}
		t.Run(row.name, func(t *testing.T) {
			harness.Parallel(t)
			s := newSite(t)
			r := &run{site: s, slip: row, affected: s.named(cmp.Or(row.on, "ns3"))}
			r.prepare()
			undo := r.makeSlip()
			r.judge()
			undo()
			r.checkHealed()
		})
	}
}

// run is the test of one row.
type run struct {
	*site
	slip
	affected []*peer
}

// prepare brings the cluster to the moment of the slip.
func (r *run) prepare() {
	switch r.when {
	case atRestart:
		start(r.peers...)
		r.checkService("before the slip", r.peers...)
	case atBootstrap:
		start(except(r.peers, r.affected...)...)
	case atJoin:
		for _, p := range r.named("ns1 ns2") {
			p.set("--bootstrap-expect=2 --join=$ns1:9875,$ns2:9875")
			p.start()
		}
		r.ns3.set("--bootstrap-expect=0")
		r.checkService("before the slip", r.ns1, r.ns2)
	case afterGrowth:
		r.growSingleServer()
	}
}

func (r *run) growSingleServer() {
	r.ns1.unset("--bootstrap-expect --join")
	r.ns1.set("--peer-listen=0.0.0.0:9875")
	r.ns1.start()
	r.checkService("as a single server", r.ns1)
	r.ns1.stop()
	r.ns1.shell("cp -a data data.single")
	r.ns1.start()
	for _, p := range r.named("ns2 ns3") {
		p.unset("--join")
		p.set("--bootstrap-expect=0")
		p.start()
		r.awaitVoter(p)
	}
	r.checkService("before the slip", r.peers...)
}

func (r *run) makeSlip() (undo func()) {
	stop(r.affected...)
	var before []peer
	for _, p := range r.affected {
		before = append(before, peer{host: p.host, flags: maps.Clone(p.flags)})
		p.shell(r.shell)
		p.unset(r.without)
		p.set(r.flags)
	}
	if r.change != nil {
		r.change(r.site)
	}
	start(r.affected...)
	if r.then != nil {
		r.then(r.site)
	}
	if r.when == atJoin && r.refused == nil {
		r.tryJoin()
	}
	return func() {
		stop(r.affected...)
		for i, p := range r.affected {
			p.shell(r.undo)
			p.host, p.flags, p.hostName = before[i].host, before[i].flags, ""
		}
		start(r.affected...)
		if r.when == atJoin {
			r.awaitVoter(r.ns3)
		}
	}
}

func (r *run) tryJoin() {
	if r.joinRefused == nil {
		r.awaitVoter(r.ns3)
		return
	}
	r.await("ns3 responds", func() error {
		_, err := r.ns3.admin().Status(r.requestContext())
		return errors.Join(err, r.ns3.exited())
	})
	r.await("the join is refused", func() error {
		err := r.join(r.ns3)
		if err == nil {
			r.t.Fatal("ns3 was added")
		}
		r.t.Log(err)
		return r.containsAll(err.Error(), r.joinRefused)
	})
}

// serving returns the peers that must serve clients despite the slip.
func (r *run) serving() []*peer {
	peers := except(r.peers, r.named(r.out)...)
	if r.refused != nil || r.joinRefused != nil {
		return except(peers, r.affected...)
	}
	return peers
}

// judge checks the cluster at once, after a transfer, after a restart of all peers, and after each loss of a peer.
func (r *run) judge() {
	serving := r.serving()
	r.checkService("after the slip", serving...)
	r.checkOutcome("after the slip")
	r.checkTransfer("with the slip", serving)
	r.checkOutcome("after the transfer")

	stop(r.peers...)
	start(r.peers...)
	r.checkService("after a restart of all peers", serving...)
	r.checkOutcome("after a restart of all peers")
	if len(serving) == len(r.peers) {
		r.checkLosses("with the slip")
	}
}

func (r *run) checkOutcome(when string) {
	if r.refused != nil {
		for _, p := range r.affected {
			r.checkRefused(p, r.refused...)
		}
	}
	if r.finding != "" {
		at := except(r.peers, r.affected...)
		if r.doctorAt != "" {
			at = r.named(r.doctorAt)
		}
		for _, p := range at {
			r.checkReported(p, r.finding, r.words...)
		}
	}
	if r.withheld {
		r.checkClientAddresses()
	}
	if isHarmless := r.refused == nil && r.joinRefused == nil && r.finding == ""; isHarmless {
		r.checkClean(when)
		r.checkNoAddressWarning()
	}
}

// checkTransfer makes an affected peer the leader. If that peer need not serve clients, the cluster may refuse.
func (r *run) checkTransfer(state string, serving []*peer) {
	if len(serving) == 0 {
		return
	}
	to := r.affected[len(r.affected)-1]
	if slices.Contains(serving, to) {
		r.await(state+": transfer to "+to.id, func() error { return r.transfer(serving[0], to) })
	} else if err := r.transfer(serving[0], to); err != nil {
		r.t.Log(err)
	}
	r.checkService(state+", after a transfer to "+to.id, serving...)
}

// checkLosses kills each other peer in turn, so that the quorum depends on an affected one.
func (r *run) checkLosses(state string) {
	for _, lost := range except(r.peers, r.affected[len(r.affected)-1]) {
		lost.proc.Kill()
		r.checkService(state+", after the loss of "+lost.id, except(r.peers, lost)...)
		lost.start()
		r.checkService(state+", after the return of "+lost.id, r.peers...)
	}
}

func (r *run) checkHealed() {
	r.checkService("after undoing the slip", r.peers...)
	r.checkClean("after undoing the slip")
	r.checkClientAddresses()
	r.checkTransfer("without the slip", r.peers)
	if len(r.serving()) < len(r.peers) {
		r.checkLosses("without the slip")
	}
}
