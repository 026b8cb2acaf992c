//go:build system || long

package slips

import (
	"errors"
	"slices"

	"namesrv/admin/api"
	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const (
	everyPeer      = "ns1 ns2 ns3"
	takeFloatingIP = "ip address add $floating/24 dev eth0"
	swapData       = "mv data ../ns3/data.new; mv ../ns3/data .; mv ../ns3/data.new ../ns3/data" // on ns2
	moveBack       = "mv data ../ns3/"

	// saveData and restoreData enclose a slip that damages the data directory.
	saveData    = "cp -a data data.saved; "
	restoreData = "rm -rf data; mv data.saved data"
)

// startStaging starts another cluster on the spare host. It has the same secret, which makes it harder to tell apart.
func startStaging(s *site) {
	staging := s.newPeer("spare")
	staging.set("--bootstrap-expect=1 --join=$self:9875")
	staging.start()
	s.await("staging runs", func() error {
		_, err := harness.Try(s.t, staging.clientAddr(), rocketmq.ClusterInfo())
		return errors.Join(err, staging.exited())
	})
}

func moveToSpare(s *site) {
	s.ns3.shell("mv data ../spare/")
	s.ns3.host = s.hosts["spare"]
}

// moveFloatingIP moves the floating IP from ns3 to ns1, once the cluster has stored it as the address of ns3.
func moveFloatingIP(s *site) {
	s.await("the cluster stores the floating IP", func() error {
		members, err := s.ns1.admin().Members(s.requestContext())
		if !slices.ContainsFunc(members, func(m api.Member) bool { return m.Peer == s.expand("$floating:9875") }) {
			return errors.Join(errors.New("no member has it"), err)
		}
		return nil
	})
	s.ns3.shell("ip address del $floating/24 dev eth0")
	s.ns1.shell(takeFloatingIP)
	for _, p := range s.peers {
		p.shell("ip neighbour flush all") // in place of keepalived's gratuitous ARP
	}
}

// retryClone starts a clone of ns3 with its own addresses, and again during a restart of ns3, as its supervisor would.
func retryClone(s *site) {
	s.checkService("before the clone starts", s.peers...)
	clone := s.newPeer("spare")
	clone.set("--node-id=ns3 --join=$ns1:9875,$ns2:9875,$self:9875")
	clone.start()
	s.checkRefused(clone, "copy", "$ns3:9875")
	s.ns3.stop()
	clone.start()
	s.checkRefused(clone, "copy")
	s.ns3.start()
}

// awaitLeaderOrReport waits until the reverted ns1 follows the leader. It waits for one only briefly, so on a busy
// machine it may elect itself. Then doctor must report that, and the operator puts the newer volume back.
func awaitLeaderOrReport(s *site) {
	isSplit := false
	s.await("ns1 follows the leader, or reports split-brain", func() error {
		found, _ := s.ns1.admin().Findings(s.requestContext())
		isSplit = slices.ContainsFunc(found, func(f api.Finding) bool { return f.Rule == "split-brain" })
		members, err := s.ns1.admin().Members(s.requestContext())
		if isSplit || len(members) == len(s.peers) {
			return nil
		}
		return errors.Join(errors.New("ns1 is a cluster of its own"), err, s.ns1.exited())
	})
	if isSplit {
		s.t.Log("ns1 has elected itself, and reports it")
		s.ns1.stop()
		s.ns1.shell(restoreData)
		s.ns1.start()
	}
}
