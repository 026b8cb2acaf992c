package findings

import (
	"fmt"
	"slices"
	"time"

	"namesrv/internal/peerreport"
	"namesrv/internal/util/shell"
)

// expiryWarning is how long before its expiry a certificate is reported, up to a quarter of its lifetime.
const expiryWarning = 30 * 24 * time.Hour

// oldCertificates finds certificates that expire soon, or have expired.
func oldCertificates(in *Input) (found []Finding) {
	add := func(p *Peer, c peerreport.Certificate, describe func(*Peer, peerreport.Certificate) Finding) {
		warning := min(expiryWarning, c.Lifetime/4) // cert-manager renews when a third is left
		if c.Expires.Sub(in.Now) > warning {
			return
		}
		f, verb := describe(p, c), " expires on "
		f.Since, f.About = c.Expires.Add(-warning), about(kindPeer, p.ID)
		if in.Now.After(c.Expires) {
			verb, f.Since, f.Broken = " expired on ", c.Expires, !c.IsCA || c.BlocksPeers
		}
		f.Title += verb + c.Expires.UTC().Format("2 January 2006")
		f.detail = fmt.Sprintf("%q %q %d", f.detail, c.Subject, c.Expires.Unix())
		if !slices.ContainsFunc(found, func(other Finding) bool { return other.detail == f.detail }) {
			found = append(found, f)
		}
	}
	for _, p := range in.respondingPeers() {
		for _, c := range p.Certificates {
			add(p, c, loadedCertificate)
		}
		for _, c := range p.Presented {
			add(p, c, presentedCertificate)
		}
	}
	return found
}

func loadedCertificate(p *Peer, c peerreport.Certificate) Finding {
	f := Finding{
		Title: "A certificate of peer " + p.ID,
		Affects: fmt.Sprintf("Once the certificate has expired, "+
			"new TLS connections to or from %s fail if they rely on it.", p.ID),
		Fix:    renewalSteps(p, c),
		detail: p.ID + " " + c.File,
	}
	if c.IsCA {
		f.Title = fmt.Sprintf("A CA that peer %s trusts", p.ID)
	}
	if c.BlocksPeers {
		f.Affects = fmt.Sprintf("Established connections still work, but %s cannot reconnect to other peers. "+
			"Replace the certificate before you restart any peer.", p.ID)
	}
	return f
}

func renewalSteps(p *Peer, c peerreport.Certificate) string {
	fix := byHand("replace %s on %s", c.File, p.ID)
	if c.Restart {
		fix += ", then restart this peer"
	} else {
		fix += ". The peer reloads it without a restart"
	}
	if c.Subject != "" {
		fix += "\n" + byHand("the certificate's subject is %s", c.Subject)
	}
	if c.IsCA {
		fix += "\n" + byHand("if the CA is unused, remove it. Otherwise, see docs/reference/tls.md#renew-certificates")
	}
	if c.ReloadError != "" {
		fix += "\n" + byHand("the peer failed to load the new certificate files, "+
			"and still uses the old ones: %s", c.ReloadError)
	}
	return fix
}

func presentedCertificate(_ *Peer, c peerreport.Certificate) Finding {
	if c.IsBroker {
		return Finding{
			Title:   "The broker certificate " + shell.ReplaceHidden(c.Subject),
			Affects: "Peers cannot connect to a broker whose certificate has expired.",
			Fix:     byHand("renew this certificate (tls.server.certPath) on all brokers that use it, such as %s", c.From),
			detail:  "broker",
		}
	}
	return Finding{
		Title:   "The client certificate " + shell.ReplaceHidden(c.Subject),
		Affects: "A broker or client whose certificate has expired cannot reconnect to the peers.",
		Fix: byHand("renew this certificate (tls.client.certPath) on all brokers and clients that use it, "+
			"then restart them") + "\n" +
			byHand("the certificate was last presented by %s", c.From),
		detail: "client",
	}
}
