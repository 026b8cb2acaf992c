package server

import (
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"slices"
	"syscall"
	"time"

	"namesrv/findings"
	"namesrv/internal/files"
	"namesrv/internal/membership"
	"namesrv/internal/settings"
	"namesrv/nameserver"
	"namesrv/nameserver/peerpb"
)

// ownCondition returns the data about this peer that other peers need when they check the cluster for problems: for
// example its settings, its free disk space, and when its certificates expire.
func (d *doctor) ownCondition() (*peerpb.Condition, error) {
	select {
	case <-d.opened:
	default:
		return nil, errStarting
	}
	report := findings.Peer{DataDir: d.peer.cfg.DataDir, Settings: d.peer.service.SameEverywhere(), Refusals: d.peer.refusals.recentRefusals(),
		Denied: d.peer.deniedCallers(), AccessKeys: d.peer.keys.get().Fingerprint(d.peer.node.Status().UUID),
		Certificates: slices.Concat(d.atStart, clientCertificate(d.peer.cfg))}
	var disk syscall.Statfs_t
	if syscall.Statfs(d.peer.cfg.DataDir, &disk) == nil {
		report.DiskFree, report.DiskSize = uint64(disk.Bavail)*uint64(disk.Bsize), uint64(disk.Blocks)*uint64(disk.Bsize)
	}
	c := &peerpb.Condition{ClockMillis: time.Now().UnixMilli(), Findings: make(map[uint64]int64)}
	for id, since := range d.history.Since() {
		c.Findings[id] = since.UnixMilli()
	}
	var err error
	c.Report, err = json.Marshal(report)
	return c, err
}

// ownAccess returns the report about the callers of this peer, as JSON.
func (d *doctor) ownAccess() ([]byte, error) {
	select {
	case <-d.opened:
		return json.Marshal(d.peer.ownAccess())
	default:
		return nil, errStarting
	}
}

// clientCertificate returns the certificate of the client port. The server reloads this file when it changes.
func clientCertificate(cfg *Config) []findings.Certificate {
	values, err := loadTLSSettings(cfg)
	if err != nil || values.testMode() {
		return nil
	}
	return certificateOf(values.text(settings.TLSServerCert), false)
}

// certificateOf returns the first certificate in a PEM file, which is the peer's own. The result is empty if the file
// cannot be read or contains no certificate.
func certificateOf(file string, restart bool) []findings.Certificate {
	if file == "" {
		return nil
	}
	text, err := files.Read(file, 1<<20)
	if err != nil {
		return nil
	}
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if cert, err := x509.ParseCertificate(block.Bytes); err == nil {
			return []findings.Certificate{{File: file, Expires: cert.NotAfter, Restart: restart}}
		}
	}
	return nil
}

// peerOf combines the data about one member for package findings: m comes from the cluster's list of members, and c
// from the member itself. If the member has not sent c, the last argument must be false.
func peerOf(m membership.Member, c nameserver.Checkup, answered bool) findings.Peer {
	var p findings.Peer
	if answered {
		answered = json.Unmarshal(c.Report, &p) == nil
	}
	p.ID, p.Client, p.Admin, p.Lag, p.Version, p.Answered, p.Clock = m.ID, m.Client, m.Admin, m.Lag, m.Version, answered, c.ClockAhead
	p.Address, p.Leader, p.Learner = m.Peer, m.Leader, !m.Voter
	return p
}
