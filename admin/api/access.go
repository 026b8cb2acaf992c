package api

// AccessOverview is the state of access control in a cluster.
type AccessOverview struct {
	Policy  string         `json:"policy"`  // text of the policy; "" if there is none
	Views   string         `json:"views"`   // the address views as the part of a policy file; "" if there are none
	Peers   []AccessPeer   `json:"peers"`   // all members, sorted by ID
	Brokers []AccessBroker `json:"brokers"` // brokers that are registered now
}

// AccessBroker is a broker in the routes.
type AccessBroker struct {
	Name    string `json:"name"`
	Address string `json:"address"`
}

// AccessPeer is what one peer reports about its client port.
type AccessPeer struct {
	ID       string `json:"id"`
	Answered bool   `json:"answered"` // if false, the fields below are empty

	WatchedSeconds  int64            `json:"watched_seconds"`
	Keys            []string         `json:"keys"`                  // names of its keys
	Listeners       []string         `json:"listeners"`             // names of its listeners
	ClientListeners []string         `json:"client_listeners"`      // listeners that plain clients have used
	Verifies        bool             `json:"verifies_certificates"` // whether it verifies client certificates with a file of authorities
	Seen            []AccessAdmitted `json:"seen"`                  // brokers and administrators that it has let in, the latest first
	Refused         []AccessRefusal  `json:"refused"`               // callers that the current policy refuses, or would refuse, the latest first

	Tokenless bool `json:"tokenless"` // whether its HTTP port accepts commands without an admin token
}

// WithEmptyLists returns the report with empty lists instead of nil, which JSON would show as null.
func (p AccessPeer) WithEmptyLists() AccessPeer {
	p.Keys, p.Listeners, p.ClientListeners = orEmpty(p.Keys), orEmpty(p.Listeners), orEmpty(p.ClientListeners)
	p.Seen, p.Refused = orEmpty(p.Seen), orEmpty(p.Refused)
	return p
}

func orEmpty[T any](list []T) []T { return append([]T{}, list...) }

// AccessState says in one word how well the client port of a peer is protected.
type AccessState string

// The states of a client port.
const (
	AccessOpen        AccessState = "open"         // there is no policy, and other machines can connect
	AccessLocal       AccessState = "local"        // there is no policy, and only this machine can connect
	AccessChangesFrom AccessState = "changes-from" // there is no policy, but changes are limited to some networks
	AccessReport      AccessState = "report"
	AccessEnforce     AccessState = "enforce"
	AccessIgnored     AccessState = "ignored" // there is a policy, but the peer was told to ignore it
)

// Notice returns the line that warns an operator about the state, or "" if there is nothing to say.
func (s AccessState) Notice() string {
	return map[AccessState]string{
		AccessOpen: "No access policy: anyone who can reach the client port can change routes and settings. To enable access control, start with: namesrv access suggest",
		AccessReport: "The access policy is in report mode and is not enforced. " +
			"To see which callers it would refuse, run: namesrv access show",
		AccessIgnored: "This peer ignores the access policy, because it runs with --access-ignore-policy",
	}[s]
}
