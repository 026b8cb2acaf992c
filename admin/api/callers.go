package api

import (
	"net/netip"
	"strings"
	"time"
)

// AccessRole is a set of requests. RoleBroker and RoleAdmin include RoleRead, but not each other.
type AccessRole string

// The roles. No rule grants RoleBrokerOrAdmin: it is what a request needs if both roles may send it.
const (
	RoleRead          AccessRole = "read"
	RoleBroker        AccessRole = "broker"
	RoleAdmin         AccessRole = "admin"
	RoleBrokerOrAdmin AccessRole = "broker or admin"
)

// Caller contains everything that a peer knows about the sender of a request.
type Caller struct {
	From        netip.Addr `json:"from"`        // source address of the TCP connection
	Listener    string     `json:"listener"`    // name of the listener that has accepted the connection
	Certificate string     `json:"certificate"` // common name of a verified client certificate, or ""
	Key         string     `json:"key"`         // name of the key whose signature was verified, or ""
}

// String describes the caller in a sentence.
func (c Caller) String() string {
	text := c.From.String() + " at listener " + c.Listener
	if c.Key != "" {
		text += " with key " + c.Key
	}
	if c.Certificate != "" {
		text += " with certificate " + c.Certificate
	}
	return text
}

// Sighting says that a caller has sent requests that need a role.
type Sighting struct {
	Caller
	Role    AccessRole `json:"role"`
	Broker  string     `json:"broker"`  // broker name in the requests, for RoleBroker
	Address string     `json:"address"` // broker address in the requests; "" if they name none

	// ContainerNetwork is the peer's Docker or Podman network that contains From, if there is one.
	ContainerNetwork netip.Prefix `json:"container_network"`

	Requests int       `json:"requests"`
	First    time.Time `json:"first"` // by the clock of the peer
	Last     time.Time `json:"last"`
}

// Locate sets ContainerNetwork if the caller is in one of the given container networks.
func (s *Sighting) Locate(networks []netip.Prefix) {
	for _, n := range networks {
		if n.Contains(s.From) {
			s.ContainerNetwork = n
		}
	}
}

// Missing names the role that the caller needs.
func (s Sighting) Missing() string {
	if s.Broker != "" {
		return "the role broker for " + s.Broker
	}
	return "the role " + string(s.Role)
}

// AccessAdmitted describes a broker or an admin tool that a peer has let in.
type AccessAdmitted struct {
	Sighting
	Clients bool `json:"clients"` // plain clients have come from the same address
}

// AccessRefusal describes requests that were refused, or would have been in enforce mode.
type AccessRefusal struct {
	Sighting
	Code       int    `json:"code"`         // request code of the latest request
	Enforced   bool   `json:"enforced"`     // false if the request was executed, because the policy is in report mode
	Outside    bool   `json:"changes_from"` // the cause is --changes-from
	KeyProblem string `json:"key_problem"`  // why the caller has no key; "" if it has one
	KeyWanted  string `json:"key_wanted"`   // key with which a present rule would let the caller in; "" if there is none

	// PolicyProblem says why the peer cannot read the policy. It appears only in the log and findings of that peer.
	PolicyProblem string `json:"-"`
}

// Why says in a sentence why the caller is refused.
func (r AccessRefusal) Why() string {
	if r.Outside {
		return "it needs " + r.Missing() + ", but is outside the networks in --changes-from"
	}
	if r.PolicyProblem != "" {
		return "this peer cannot read the access policy: " + r.PolicyProblem
	}
	return strings.TrimSuffix("it lacks "+r.Missing()+"; "+r.KeyProblem, "; ")
}
