package server

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"namesrv/admin/api"
	"namesrv/internal/util/hostport"
	"namesrv/internal/util/sysio"
	"namesrv/internal/util/wait"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
	"namesrv/server/config"
)

// identifyCode is the request with which a peer finds out who responds at its --advertise. RocketMQ does not use it.
const identifyCode protocol.Code = 29876

const (
	identifyTimeout = time.Second
	// The pause between two checks doubles from the first to the last, because other peers may just be starting.
	firstAdvertisePause, lastAdvertisePause = time.Second, time.Minute
)

// advertiseCheck finds out whether --advertise leads to this peer's client port. An address that is merely silent is
// accepted, because NAT can hide it from the peers.
type advertiseCheck struct {
	cfg     *config.Config
	client  remoting.ClientConfig
	process string // distinguishes this process from a copy with the same node ID

	problem atomic.Pointer[string] // result of the last check
}

func newAdvertiseCheck(cfg *config.Config, dial func(context.Context, string) (net.Conn, error)) *advertiseCheck {
	c := &advertiseCheck{cfg: cfg, process: rand.Text()}
	c.client = remoting.ClientConfig{Dial: dial, MaxFrame: maxBrokerResponse, Timeout: identifyTimeout}
	c.problem.Store(new(string))
	return c
}

// identify responds to identifyCode. It needs no role, because it reveals nothing but the node ID and a random text.
func (c *advertiseCheck) identify(nodeID string) remoting.Handler {
	return func(context.Context, *remoting.Conn, *protocol.Command) *protocol.Command {
		response := protocol.NewResponse(protocol.Success, nodeID)
		response.Body = []byte(c.process)
		return response
	}
}

// addressToAnnounce implements cluster.Config.ChooseClientAddr.
func (c *advertiseCheck) addressToAnnounce(ctx context.Context, stored string, members []api.Member) string {
	isOnlyAddress := c.cfg.Advertise == c.cfg.Listen // no other one leads to this peer
	proof, err := c.disprove(ctx, members)
	// When all peers start together, the member that owns the address may not respond yet.
	awaitsOwner := err != nil && slices.ContainsFunc(members, c.mayOwnAddress)
	if isWrong := proof != "" || awaitsOwner; !isWrong || isOnlyAddress {
		return c.cfg.Advertise.String()
	}
	return cmp.Or(stored, hostport.Addr{Host: c.cfg.PeerAdvertise.Host, Port: c.cfg.Listen.Port}.String())
}

// mayOwnAddress reports whether --advertise is on the host of another member, which has announced this address or none.
func (c *advertiseCheck) mayOwnAddress(m api.Member) bool {
	advertised := c.cfg.Advertise
	peer, err := hostport.Parse(m.Peer)
	isOnItsHost := err == nil && advertised.Host == peer.Host && advertised.Host != c.cfg.PeerAdvertise.Host
	mayAnnounceIt := m.Client == "" && advertised.Port == c.cfg.Listen.Port // another port may be forwarded from there
	return isOnItsHost && (mayAnnounceIt || m.Client == advertised.String())
}

// watchAdvertise checks the address while the client port is open, until ctx ends.
func (p *runningPeer) watchAdvertise(ctx context.Context) {
	for pause := firstAdvertisePause; wait.Sleep(ctx, pause); {
		if p.listening.Load() {
			p.advertise.check(ctx, p.node)
			pause = min(2*pause, lastAdvertisePause)
		}
	}
}

// otherMembers is the part of cluster.Node that an advertiseCheck needs.
type otherMembers interface {
	ListedWith() []api.Member
	OthersAreRefusedAt(ctx context.Context, addr string) bool
}

func (c *advertiseCheck) check(ctx context.Context, others otherMembers) {
	cfg := c.cfg
	problem, err := c.disprove(ctx, others.ListedWith())
	if errors.Is(err, sysio.ECONNREFUSED) && c.isNotHidden(ctx, others) {
		problem = "connections to that address are refused"
	}
	if problem != "" {
		problem = fmt.Sprintf("it advertises %s and listens on %s, but %s", cfg.Advertise, cfg.Listen, problem)
	}
	if before := c.problem.Swap(&problem); problem != "" && problem != *before {
		cfg.Logger.Warn("clients cannot reach this peer at its advertised address", "because", problem,
			"advice", "correct --advertise or --listen")
	}
}

// disprove returns why the advertised address cannot be that of this peer, or "". err is the error of a connection to it.
func (c *advertiseCheck) disprove(ctx context.Context, members []api.Member) (proof string, err error) {
	cfg := c.cfg
	servesOtherMachines := func(m api.Member) bool {
		addr, err := hostport.Parse(m.Client)
		return err == nil && !addr.Loopback()
	}
	// A loopback address with another port is how a container is reached from its host.
	isUnforwardedLoopback := cfg.Advertise.Loopback() && cfg.Advertise.Port == cfg.Listen.Port
	switch {
	case cfg.Advertise.Port == 0:
		return "", nil
	case cfg.Advertise == cfg.PeerAdvertise:
		return "that is its peer port", nil
	case cfg.Advertise == cfg.AdminAdvertise:
		return "that is its HTTP port", nil
	case isUnforwardedLoopback && !cfg.PeerAdvertise.Loopback() && slices.ContainsFunc(members, servesOtherMachines):
		return "on other machines, a loopback address does not lead to this peer", nil
	case c.isOwnListener():
		return "", nil
	}
	client := remoting.NewClient(c.client)
	defer client.Close()
	response, err := client.InvokeSync(ctx, cfg.Advertise.String(), &protocol.Command{Code: identifyCode})
	switch {
	case err != nil || string(response.Body) == c.process:
		return "", err
	case response.Code == protocol.Success:
		return fmt.Sprintf("another peer responds there, with the node ID %.64s", response.Remark), nil
	}
	return "another RocketMQ server responds there", nil
}

// isOwnListener reports whether the settings alone show that the address is right. The other members verify the host of
// --peer-advertise.
func (c *advertiseCheck) isOwnListener() bool {
	cfg := c.cfg
	listensOnPeerHost := cfg.Advertise.Host == cfg.PeerAdvertise.Host && cfg.Listen.Unspecified()
	isVerifiedByMembers := listensOnPeerHost && cfg.Advertise.Port == cfg.Listen.Port
	isDefault := slices.Contains(cfg.NotGiven, config.FlagAdvertise)
	return isDefault || cfg.Advertise == cfg.Listen || isVerifiedByMembers
}

// isNotHidden reports whether a refusal at the advertised address cannot be the work of NAT. NAT does not forward to
// loopback, and does not hide the host of the peer address from the other members.
func (c *advertiseCheck) isNotHidden(ctx context.Context, others otherMembers) bool {
	cfg := c.cfg
	if cfg.Resolved(cfg.Listen).Loopback() {
		return true
	}
	hasPeerHost := cfg.Advertise.Host == cfg.PeerAdvertise.Host && !cfg.Advertise.Loopback()
	return hasPeerHost && others.OthersAreRefusedAt(ctx, cfg.Advertise.String())
}
