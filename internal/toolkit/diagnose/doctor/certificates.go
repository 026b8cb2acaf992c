package doctor

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"namesrv/cluster"
	"namesrv/internal/nameserver"
	"namesrv/internal/peerreport"
	"namesrv/internal/tlsutil/certwatch"
	"namesrv/internal/toolkit/diagnose/findings"
)

// systemdCredentials holds the copies of files that systemd makes only when it starts a service.
const systemdCredentials = "/run/credentials/"

// certificates returns the certificates that this peer has loaded, and those that others have presented to it.
func (d *Doctor) certificates() (loaded, presented []peerreport.Certificate) {
	for _, c := range d.peer.Config.Certificates.List() {
		next := peerreport.Certificate{File: c.File, Expires: c.Expires, Subject: c.Subject, From: c.From,
			IsCA: c.Kind == certwatch.CA, ReloadError: c.ReloadError, Lifetime: c.Lifetime,
			Restart:     c.IsReadOnce || strings.HasPrefix(c.File, systemdCredentials),
			BlocksPeers: c.Use == certwatch.PeerPort && c.IsUnusable && time.Now().After(c.Expires)}
		same := slices.IndexFunc(loaded, func(other peerreport.Certificate) bool { // ports can share a file
			return other.File == c.File && other.Subject == c.Subject && other.Expires.Equal(c.Expires)
		})
		switch {
		case c.Kind == certwatch.Presented:
			next.IsBroker = c.Use == certwatch.Brokers
			presented = append(presented, next)
		case same < 0:
			loaded = append(loaded, next)
		case c.Use == certwatch.PeerPort:
			loaded[same] = next
		}
	}
	return loaded, presented
}

// ExpiredPeers returns the node IDs of the reachable members whose peer certificate, or its CA, has expired. They look
// healthy for as long as their established connections last.
func (d *Doctor) ExpiredPeers(ctx context.Context) (ids []string) {
	if d.peer.Config.PeerCA == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 4*d.peer.Node.RoundTrip()) // as long as the member list waits
	defer cancel()
	blocks := func(c peerreport.Certificate) bool { return c.BlocksPeers }
	for member, c := range nameserver.QueryReports(ctx, d.peer.Node) {
		var p findings.Peer
		if json.Unmarshal(c.GetReport(), &p) == nil && slices.ContainsFunc(p.Certificates, blocks) {
			ids = append(ids, cluster.NodeID(member))
		}
	}
	return ids
}
