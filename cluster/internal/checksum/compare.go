package checksum

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/hashicorp/raft"

	"namesrv/cluster/applier"
	"namesrv/cluster/clusterpb"
)

func isNewer(a, b *clusterpb.Comparison) bool {
	return cmp.Or(cmp.Compare(a.GetTerm(), b.GetTerm()), cmp.Compare(a.GetRound(), b.GetRound())) > 0
}

// checksums are the responses of members in one comparison, by member ID.
type checksums map[string]*clusterpb.ChecksumReply

// comparable returns the largest group of checksums that have the same version and the same log index.
func (c checksums) comparable(all applier.Members) (largest checksums) {
	for _, id := range all.IDs() {
		one, group := c[id], make(checksums)
		for member, other := range c {
			if one != nil && other.Version == one.Version && other.Index == one.Index {
				group[member] = other
			}
		}
		if len(group) > len(largest) {
			largest = group
		}
	}
	return largest
}

// agreedBy returns the checksum that at least the needed number of the given members have, or nil if there is none.
func (c checksums) agreedBy(some applier.Members, needed int) []byte {
	votes := make(map[string]int)
	for _, id := range some.IDs() {
		if reply := c[id]; reply != nil {
			if votes[string(reply.Sum)]++; votes[string(reply.Sum)] >= needed {
				return reply.Sum
			}
		}
	}
	return nil
}

// judge returns the result of comparing checksums with the same version and index. Only a majority of the voters can
// outvote a member, or declare it equal again. In all other cases, a difference from the last result stays. Otherwise, an
// alert would end whenever a member restarts.
func judge(last *clusterpb.Comparison, sums checksums, all applier.Members) *clusterpb.Comparison {
	agreed := sums.agreedBy(all.Voters(), all.Voters().Majority())
	// A member that is outvoted already explains why it differs from others, so it causes no dispute.
	trusted := all.Only(func(s raft.Server) bool {
		return sums[string(s.ID)] != nil && !slices.Contains(last.GetOutvoted(), string(s.ID))
	})
	isDispute := sums.agreedBy(trusted, len(trusted)) == nil
	next := &clusterpb.Comparison{Decided: agreed != nil}
	for _, id := range all.IDs() {
		own := sums[id]
		if own != nil && len(sums) > 1 {
			next.Index, next.Compared = own.Index, append(next.Compared, id)
		}
		switch {
		case own != nil && agreed != nil:
			if !bytes.Equal(own.Sum, agreed) {
				next.Outvoted = append(next.Outvoted, id)
			}
		case len(all) == 1: // the only member cannot differ from anybody
		case slices.Contains(last.GetOutvoted(), id):
			next.Outvoted = append(next.Outvoted, id)
		case slices.Contains(last.GetDisputed(), id), own != nil && isDispute:
			next.Disputed = append(next.Disputed, id)
		}
	}
	return next
}
