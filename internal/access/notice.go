package access

// State says in one word how well the client port of a peer is protected.
type State string

// The states of a client port.
const (
	StateOpen        State = "open"         // there is no policy, and other machines can connect
	StateLocal       State = "local"        // there is no policy, and only this machine can connect
	StateChangesFrom State = "changes-from" // there is no policy, but changes are limited to some networks
	StateReport      State = "report"
	StateEnforce     State = "enforce"
	StateIgnored     State = "ignored" // there is a policy, but the peer was told to ignore it
)

// Notice returns the line that warns an operator about the state, or "" if there is nothing to say.
func (s State) Notice() string {
	return map[State]string{
		StateOpen: "No access policy: anyone who can reach the client port can change routes and settings. To enable access control, start with: namesrv access suggest",
		StateReport: "The access policy is in report mode and is not enforced. " +
			"To see which callers it would refuse, run: namesrv access show",
		StateIgnored: "This peer ignores the access policy, because it runs with --access-ignore-policy",
	}[s]
}
