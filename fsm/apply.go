package fsm

import (
	"namesrv/fsm/fsmpb"
	"namesrv/fsm/history"
	"namesrv/remoting/protocol"
)

type registerCommand struct{ r *Registration }

func (c registerCommand) apply(s *State, index uint64) (*State, Result) {
	next, out := s.Register(c.r, index)
	res := Result{
		Code:     protocol.Success,
		Changed:  out.Changed,
		Conflict: out.Conflict,
		Notices:  out.Notices,
	}
	if out.Refused != "" {
		res.Code, res.Remark = protocol.SystemError, out.Refused
	}
	return next, res
}

type removeCommand []Removal

// unregisterCommand is a removal that the broker has requested.
type unregisterCommand struct{ removeCommand }

type deleteTopicCommand struct{ *fsmpb.DeleteTopic }

type registerTopicCommand struct {
	topic  string
	queues []protocol.QueueData
	host   string // host that sent the request; Decode takes it from the cause of the command
}

type setPermCommand struct{ *fsmpb.SetPerm }

type putKVCommand struct{ *fsmpb.PutKV }

type deleteKVCommand struct{ *fsmpb.DeleteKV }

type changeSettingsCommand struct{ *fsmpb.Options }

func (c changeSettingsCommand) apply(s *State, _ uint64) (*State, Result) {
	d := s.edit()
	d.next.settings = d.next.settings.with(c.Options)
	return d.commit(), Result{Code: protocol.Success, Changed: d.dirty()}
}

type initCommand struct{ *fsmpb.Init }

// apply sets the first settings and KV entries of a cluster. Later Init commands are
// duplicates and change nothing.
func (c initCommand) apply(s *State, _ uint64) (*State, Result) {
	if s.initialized {
		return s, Result{Code: protocol.Success}
	}
	d := s.edit()
	d.next.initialized, d.next.policy = true, c.Policy
	d.next.views = s.views.With(loadViews(c.Views))
	d.next.settings = d.next.settings.with(c.Options)
	for _, ns := range c.Kv {
		d.namespace(ns.Name)
		for _, p := range ns.Pairs {
			d.putKV(ns.Name, p.Key, &p.Value)
		}
	}
	return d.commit(), Result{Code: protocol.Success, Changed: true}
}

// RecordMemberChange returns a command that adds an event to the history of changes: a member has joined or left the
// cluster of name servers, or has changed. The command does not change the tables, because Raft manages the members.
// The second argument is the rest of a sentence that begins with the node ID, such as "joined the cluster".
func RecordMemberChange(node, change string) Proposal {
	return propose(&fsmpb.Command{Kind: &fsmpb.Command_MemberChange{MemberChange: &fsmpb.MemberChange{Node: node, Change: change}}})
}

type memberCommand struct{ *fsmpb.MemberChange }

func (memberCommand) apply(s *State, _ uint64) (*State, Result) {
	return s.copyForEvents(), Result{Code: protocol.Success, Changed: true}
}

// copyForEvents returns the next state for a command that has events, but no effect on the tables. FSM.Apply adds events
// to the history only if the state is a new one.
func (s *State) copyForEvents() *State {
	next := *s
	next.changes = nil
	return &next
}

func (c memberCommand) events(effect) []*history.Event {
	return []*history.Event{{Kind: history.Member, Member: c.Node, Title: short(c.Node) + " " + history.Cut(c.Change, 80), Why: "an operator changed the members"}}
}
