package certwatch

import (
	"crypto/x509"
	"slices"
	"time"
)

const (
	maxSightings = 256
	retention    = 24 * time.Hour // after the last connection; long enough for clients that run once a day
)

// sighting is a certificate that the other end of a connection has presented.
type sighting struct {
	Certificate
	holder      string // subject of the leaf; Certificate may describe one of its issuers
	open        int    // number of open connections
	first, last time.Time
}

func newSighting(use, from string, chains [][]*x509.Certificate) *sighting {
	c, now := firstToExpire(chains), time.Now()
	return &sighting{holder: subject(chains[0][0]), first: now, last: now,
		Use: use, Kind: Presented, From: from, Subject: subject(c), Expires: c.NotAfter,
		Lifetime: c.NotAfter.Sub(c.NotBefore)}
}

func (s *sighting) isSame(other *sighting) bool {
	return s.holder == other.holder && s.Expires.Equal(other.Expires)
}

// isReplacedBy is false while a connection uses s, because many brokers can share one certificate.
func (s *sighting) isReplacedBy(next *sighting) bool {
	if s.open > 0 || !next.Expires.After(s.Expires) {
		return false
	}
	isRenewed := next.holder == s.holder && (next.open > 0 || !next.last.Before(s.last))
	isRenamed := next.From == s.From && !next.first.Before(s.last)
	return isRenewed || isRenamed
}

type sightings []*sighting // sorted by expiry

// add inserts s. At the limit, it drops the certificate that expires last.
func (all *sightings) add(s *sighting) {
	if s.Use == ClientPort { // s may not fit, but must still displace its predecessor
		*all = slices.DeleteFunc(*all, func(old *sighting) bool { return old.isReplacedBy(s) })
	}
	i, _ := slices.BinarySearchFunc(*all, s, func(a, b *sighting) int { return a.Expires.Compare(b.Expires) })
	*all = slices.Insert(*all, i, s)
	*all = (*all)[:min(len(*all), maxSightings)]
}

func (all *sightings) dropReplaced() {
	before := slices.Clone(*all)
	*all = slices.DeleteFunc(*all, func(s *sighting) bool { return slices.ContainsFunc(before, s.isReplacedBy) })
}

// list drops the certificates that are no longer in use, and returns those that expire first.
func (all *sightings) list() (listed []Certificate) {
	*all = slices.DeleteFunc(*all, func(s *sighting) bool { return s.open == 0 && time.Since(s.last) > retention })
	for _, s := range *all {
		listed = append(listed, s.Certificate)
	}
	return earliest(listed)
}
