package cluster

// IsAlone reports whether this peer has been unable to get current tables for so long that reads and commands fail
// immediately with [ErrNoLeader]. [Status].Alone names the cause.
func (n *Node) IsAlone() bool { return n.health.IsAlone() }

// noticeLostLeader must be called regularly while no leader answers. It begins a read, because a peer without requests
// would otherwise never become alone, and it checks whether a link is to blame.
func (n *Node) noticeLostLeader() {
	if n.HasBeenCurrent() && !n.health.IsFailing() {
		n.AfterReadIndex(func(error) {})
	}
	n.links.Probe()
}
