package transport

import (
	"sync"

	"github.com/hashicorp/raft"
)

// Prune releases what the RaftTransport and its Network hold for removed members and former addresses. It interrupts no
// request, and must be called periodically.
//
// Incoming connections are left to their sender and to TCP keep-alive. The sender may be a leader that this member's
// configuration does not have yet, or a removed member that has yet to learn of its removal.
func (t *RaftTransport) Prune() {
	n := t.network
	t.senders.prune()
	n.outgoing.prune()
	n.forgetAddresses(n.IsGone)
	for _, byMember := range []*sync.Map{&t.responded, &t.reached, &t.logged} {
		for id := range byMember.Range {
			if n.IsGone(string(id.(raft.ServerID))) {
				byMember.Delete(id)
			}
		}
	}
}

// IsGone reports whether another peer is neither a member nor connected to this one. What its handshake said can then
// be forgotten, because any further contact begins with a new handshake.
func (n *Network) IsGone(member string) bool {
	self, _ := n.cfg.Local.Identity()
	_, isMember := n.cfg.Local.Address(member)
	return member != self && !isMember && !n.conns.has(member)
}
