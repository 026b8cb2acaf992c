package doctor

import (
	"context"
	"errors"
	"fmt"
	"time"

	"namesrv/cluster"
	"namesrv/internal/advice"
	"namesrv/internal/toolkit/diagnose/findings"
	"namesrv/internal/toolkit/web"
	"namesrv/internal/util/hostport"
	"namesrv/internal/util/sysio"
	"namesrv/server/config"
)

// checkNonMember finds the problems of a peer that is not a member yet: it has lost its data directory, or its cluster
// cannot bootstrap. If it only waits to be added, the result is the error notMember.
func (d *Doctor) checkNonMember(ctx context.Context, notMember error) (*web.Diagnosis, error) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	s := &findings.Input{Now: time.Now()}
	if self, lost := d.peer.Node.LostDirectory(ctx); lost {
		s.Peers = []findings.Peer{{ID: self.ID, Learner: true, WaitsAt: self.Address}}
	} else {
		for _, p := range d.peer.Node.ExpectedPeers() {
			s.Expected = append(s.Expected, describeExpected(p, d.peer.Config))
		}
	}
	if len(s.Peers) == 0 && len(s.Expected) == 0 {
		return nil, notMember
	}
	return &web.Diagnosis{Began: s.Now, Findings: d.history.Check(s), Input: *s}, nil
}

func describeExpected(p cluster.ExpectedPeer, cfg *config.Config) findings.ExpectedPeer {
	described := findings.ExpectedPeer{Address: p.Address, ID: p.Node}
	isSelf, hasResponded := p.Address == cfg.PeerAdvertise.String(), p.Node != ""
	loopback := cfg.LoopbackNotice(config.Listener{Flag: config.FlagPeerListen, Addr: cfg.PeerListen})
	switch port := otherPortIn(p.Address, cfg); {
	case port != "" && (isSelf || !hasResponded):
		described.Problem = fmt.Sprintf("%s appears to be the %s, not the peer port", p.Address, port)
		described.Advice = fmt.Sprintf("use the port of --peer-listen (here %d) in --join and --peer-advertise", cfg.PeerListen.Port)
	case isSelf && loopback != "":
		described.Problem = loopback
		described.Advice = "correct /etc/hosts, or pass 0.0.0.0 or an IP address of this machine to --peer-listen. Then restart the peer"
	case errors.Is(p.Problem, sysio.ECONNREFUSED):
		described.Problem = "peer " + p.Address + " refuses connections"
		described.Advice = "start that peer. If it is running, check that this is its peer port (--peer-listen), not its client port"
	case errors.Is(p.Problem, cluster.ErrNoPeer):
		described.Problem = p.Address + " responds, but not as a peer"
		described.Advice = "check that this is its peer port (--peer-listen), not its client port, and that all peers have the same secret"
	case p.Problem != nil:
		described.Problem, described.Advice = p.Problem.Error(), advice.For(p.Problem)
		if e, ok := errors.AsType[*cluster.Error](p.Problem); ok {
			described.HasCluster = e.Reason == cluster.NotAMember || e.Reason == cluster.Unconfirmed
		}
	}
	return described
}

// otherPortIn names this peer's port whose number a peer address has by mistake, or returns "". Trying the address would
// not show that, because client ports open only after the bootstrap.
func otherPortIn(address string, cfg *config.Config) string {
	switch addr, _ := hostport.Parse(address); addr.Port {
	case cfg.PeerListen.Port:
	case cfg.Listen.Port, cfg.Advertise.Port:
		return "client port"
	case cfg.AdminListen.Port:
		return "HTTP port"
	}
	return ""
}
