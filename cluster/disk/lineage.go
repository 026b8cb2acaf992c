package disk

import (
	"slices"
	"strings"
)

// AfterRemoval follows a UUID in Identity.Former if that cluster had removed the recovered member. The cluster keeps
// running, because in every release its members stop only for their exact UUID.
const AfterRemoval = " (after removal)"

// IsRelated reports whether another cluster, given by its UUID and Former, has the same origin as this one.
func (id Identity) IsRelated(uuid string, former []string) bool {
	return uuid != id.UUID && lineage(uuid, former)[0] == lineage(id.UUID, id.Former)[0]
}

// IsSibling reports whether another cluster is related to this one, but neither was recovered from the other.
func (id Identity) IsSibling(uuid string, former []string) bool {
	own, other := lineage(id.UUID, id.Former), lineage(uuid, former)
	return own[0] == other[0] && !slices.Contains(own, uuid) && !slices.Contains(other, id.UUID)
}

// lineage returns the UUIDs that a cluster's data has had, oldest first.
func lineage(uuid string, former []string) (all []string) {
	for _, f := range former {
		all = append(all, strings.TrimSuffix(f, AfterRemoval))
	}
	return append(all, uuid)
}
