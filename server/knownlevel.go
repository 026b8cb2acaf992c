package server

import (
	"namesrv/cluster"
	"namesrv/internal/nameserver/store"
)

// machine returns the state machine that the Raft node replicates.
func (p *runningPeer) machine() cluster.StateMachine {
	if p.cfg.KnownLevel == 0 {
		return p.tables
	}
	return tablesAtLevel{p.tables, p.cfg.KnownLevel, p.cfg.OnNewerCommand}
}

// tablesAtLevel lets a simulated peer announce a feature level other than this binary's.
type tablesAtLevel struct {
	*store.Tables
	level          uint32
	onNewerCommand func(version uint32)
}

// Knows implements cluster.StateMachine.
func (t tablesAtLevel) Knows() uint32 { return t.level }

// Decode implements cluster.StateMachine.
func (t tablesAtLevel) Decode(command []byte) (decoded any, err error) {
	if version := t.Needs(command); version > t.level {
		t.onNewerCommand(version)
	}
	return t.Tables.Decode(command)
}
