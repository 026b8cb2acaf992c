package peerrpc

import (
	"slices"
	"strings"

	"namesrv/admin/api"
)

// Roster lists the members of the cluster from the memory of this peer, which may be stale.
type Roster interface{ KnownMembers() []api.Member }

// HasRelease reports whether a member, running or not, has last started with a minor release such as "1.10".
func HasRelease(peers Roster, release string) bool {
	return slices.ContainsFunc(peers.KnownMembers(), func(m api.Member) bool { return strings.HasPrefix(m.Version, release+".") })
}
