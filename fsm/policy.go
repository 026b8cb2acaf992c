package fsm

import (
	"cmp"
	"crypto/sha256"
	"fmt"

	"namesrv/fsm/fsmpb"
	"namesrv/fsm/history"
	"namesrv/remoting/protocol"
)

// AccessPolicy returns the text of the access policy, or "" if there is none. This package only stores it.
func (s *State) AccessPolicy() string { return s.policy }

// withPolicy returns the state with another access policy.
func (s *State) withPolicy(text string) *State {
	next := *s
	next.policy = text
	return &next
}

// SetPolicy returns the command that replaces the access policy. An empty text removes it. The history shows the
// summary, or two hashes if there is none.
func SetPolicy(text, summary string) Proposal {
	m := &fsmpb.SetPolicy{Text: text, Summary: summary}
	return propose(&fsmpb.Command{Kind: &fsmpb.Command_SetPolicy{SetPolicy: m}})
}

type setPolicyCommand struct{ *fsmpb.SetPolicy }

func (c setPolicyCommand) apply(s *State, _ uint64) (*State, Result) {
	d := s.edit()
	d.next.policy = c.Text
	return d.commit(), Result{Code: protocol.Success, Changed: d.dirty()}
}

func (c setPolicyCommand) events(done effect) []*history.Event {
	if done.before.policy == c.Text {
		return nil
	}
	hash := func(text string) string {
		if text == "" {
			return "none"
		}
		return fmt.Sprintf("SHA-256 %.6x", sha256.Sum256([]byte(text)))
	}
	e := &history.Event{Kind: history.Setting, Title: "an access policy was applied",
		Detail: cmp.Or(c.Summary, hash(done.before.policy)+" → "+hash(c.Text)), Why: "an operator changed it"}
	if c.Text == "" {
		e.Title = "the access policy was removed"
	}
	return []*history.Event{e}
}
