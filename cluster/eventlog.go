package cluster

import (
	"maps"
	"sync"

	"namesrv/cluster/applier"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// eventLog logs when the leader changes. At the leader, it also logs when a member stops answering Raft heartbeats, and
// when it answers them again. Each change is logged once.
type eventLog struct {
	log   hclog.Logger
	last  func() (term, index uint64) // returns the current term, and the index of the last entry in this member's log
	level func() hclog.Level          // returns the log level for lines about the leader

	elections *electionWatch // is told about each change of the leader

	mu     sync.Mutex             // this mutex guards silent
	silent map[raft.ServerID]bool // members that do not answer Raft heartbeats
}

func newEventLog(log hclog.Logger, state *raftState, elections *electionWatch) *eventLog {
	return &eventLog{
		log: log, elections: elections, silent: make(map[raft.ServerID]bool),
		last:  func() (term, index uint64) { return state.Term(), state.LastIndex() },
		level: func() hclog.Level { return leaderLogLevel(state) },
	}
}

// observe logs changes of the leader. It is a raft.FilterFn, and Raft waits until it returns.
func (l *eventLog) observe(event *raft.Observation) bool {
	o, ok := event.Data.(raft.LeaderObservation)
	if !ok {
		return false
	}
	l.mu.Lock()
	l.silent = make(map[raft.ServerID]bool) // forget which members were silent, because each new leader finds out by itself who answers its heartbeats
	l.mu.Unlock()
	term, index := l.last()
	l.elections.leaderChanged(o.LeaderID, index)
	level := l.level()
	if o.LeaderID == "" {
		l.log.Log(level, "no leader is known", "term", term, "index", index)
	} else {
		l.log.Log(level, "leader is known", "leader", applier.NodeOf(o.LeaderID), "member", o.LeaderID, "peer", o.LeaderAddr, "term", term, "index", index)
	}
	return false
}

// leaderLogLevel returns the log level for lines about the leader. It is Debug if this node is the only member of its
// cluster: the node is then always the leader, and its operator does not need these lines.
func leaderLogLevel(state *raftState) hclog.Level {
	if len(state.Members()) == 1 {
		return hclog.Debug
	}
	return hclog.Info
}

// heartbeatDone is called at the leader when a member has answered a Raft heartbeat, or has not answered it in time.
func (l *eventLog) heartbeatDone(id raft.ServerID, responded bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if responded != l.silent[id] {
		return
	}
	l.silent[id] = !responded
	_, index := l.last()
	if responded {
		l.log.Info("a member answers heartbeats again", "node", applier.NodeOf(id), "member", id, "index", index)
		return
	}
	l.log.Warn("a member does not answer heartbeats", "node", applier.NodeOf(id), "member", id, "index", index)
}

// forget drops the heartbeat state of former members.
func (l *eventLog) forget(isGone func(member string) bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	maps.DeleteFunc(l.silent, func(id raft.ServerID, _ bool) bool { return isGone(string(id)) })
}

// raftLogger returns a logger for the Raft library. Its lines only appear if the log level is debug, because Raft logs
// warnings even when a peer starts for the first time or stops normally. The events that matter to an operator are
// logged elsewhere: by eventLog and, for failed snapshots, by the state machine.
func raftLogger(log hclog.Logger, name string) hclog.Logger {
	return debugOnlyLogger{log.Named(name)}
}

// debugOnlyLogger is a logger that writes only while the log level is debug or trace. The level can change at any time.
type debugOnlyLogger struct{ hclog.Logger }

func (d debugOnlyLogger) Log(level hclog.Level, msg string, args ...any) {
	if d.IsDebug() {
		d.Logger.Log(level, msg, args...)
	}
}

func (d debugOnlyLogger) Trace(msg string, args ...any) { d.Log(hclog.Trace, msg, args...) }
func (d debugOnlyLogger) Debug(msg string, args ...any) { d.Log(hclog.Debug, msg, args...) }
func (d debugOnlyLogger) Info(msg string, args ...any)  { d.Log(hclog.Info, msg, args...) }
func (d debugOnlyLogger) Warn(msg string, args ...any)  { d.Log(hclog.Warn, msg, args...) }
func (d debugOnlyLogger) Error(msg string, args ...any) { d.Log(hclog.Error, msg, args...) }
func (d debugOnlyLogger) With(args ...any) hclog.Logger {
	return debugOnlyLogger{d.Logger.With(args...)}
}
func (d debugOnlyLogger) Named(name string) hclog.Logger {
	return debugOnlyLogger{d.Logger.Named(name)}
}
