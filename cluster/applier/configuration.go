package applier

import (
	"github.com/hashicorp/raft"

	"namesrv/cluster/clusterpb"
)

// Configuration is the newest Raft configuration that this peer has applied. Raft itself returns only the last
// configuration in the log, which is possibly not committed. Each configuration has its own list of members, which is
// never modified.
type Configuration struct {
	Index   uint64 // log index of this configuration; 0 = none is known yet
	Members Members
	// MemberSince is the log index of the first Raft configuration with this peer as a member; 0 if this peer has not
	// applied such a configuration yet. Earlier configurations do not contain this peer, because it was not added yet.
	// Only a later configuration without this peer shows that it was removed.
	MemberSince uint64
}

// next returns the configuration that replaces this one. The arguments are the log index and the members of the new
// configuration, and the member ID of this peer.
func (c Configuration) next(index uint64, m Members, self string) Configuration {
	c.Index, c.Members = index, m
	if c.MemberSince == 0 && m.Has(self) {
		c.MemberSince = index
	}
	return c
}

// HasRemoved reports whether the cluster has removed this peer: c does not contain the peer, but an earlier
// configuration did. The argument is the member ID of this peer.
func (c Configuration) HasRemoved(self string) bool {
	return c.MemberSince > 0 && c.Index > c.MemberSince && !c.Members.Has(self)
}

// writeTo writes the Raft configuration into a snapshot.
func (c Configuration) writeTo(st *clusterpb.State) {
	st.ConfigurationIndex = c.Index
	for _, s := range c.Members {
		st.Servers = append(st.Servers, &clusterpb.Server{Member: string(s.ID), Address: string(s.Address), Voter: s.Suffrage == raft.Voter})
	}
}

// fromSnapshot returns the configuration in a snapshot.
func (c Configuration) fromSnapshot(st *clusterpb.State, self string) Configuration {
	var stored raft.Configuration
	for _, s := range st.Servers {
		server := raft.Server{Suffrage: raft.Nonvoter, ID: raft.ServerID(s.Member), Address: raft.ServerAddress(s.Address)}
		if s.Voter {
			server.Suffrage = raft.Voter
		}
		stored.Servers = append(stored.Servers, server)
	}
	return c.next(st.ConfigurationIndex, MembersOf(stored), self)
}
