package controller

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"namesrv/fsm"
	"namesrv/fsm/masters"
)

// While a member runs release 1.9.0, the log cannot contain a group's history. The peers then keep it in memory, in the
// form in which that release exchanges it. Delete this file when the minimum feature level becomes 12.

// unlogged is what a peer knows about a member in place of [masters.Record.Restarted] and [fsm.RecordEarlySlave].
type unlogged struct {
	waitsIn    int32         // the master epoch in which its request for a role has just been told to wait, or 0
	waitsUntil time.Duration // when waitsIn expires; not sent to other peers
	doubtedIn  int32         // the last master epoch in which the cause of that wait was LaterEpoch, or 0
	awaits     string        // address of the plain master beside which it was refused, or ""
}

func (u *unlogged) noteWait(epoch int32, cause WaitCause, now time.Duration) {
	u.waitsIn, u.waitsUntil = epoch, now+retryTime
	if cause == LaterEpoch {
		u.doubtedIn = epoch
	}
}

// at returns what has not expired.
func (u unlogged) at(now time.Duration) unlogged {
	if now >= u.waitsUntil {
		u.waitsIn = 0
	}
	return u
}

func (u unlogged) with(other unlogged) unlogged {
	return unlogged{
		waitsIn: max(u.waitsIn, other.waitsIn), doubtedIn: max(u.doubtedIn, other.doubtedIn),
		awaits: cmp.Or(u.awaits, other.awaits),
	}
}

func (u unlogged) showsRestart(record *masters.Record) bool {
	return record.Master != 0 && (u.waitsIn == record.MasterEpoch || u.doubtedIn == record.MasterEpoch)
}

// changeAt returns a change as a cluster with the given feature level can log it.
func changeAt(level uint32, state *fsm.State, broker string, change masters.Change) masters.Change {
	record := state.MasterRecord(broker)
	c, isElection := change.(masters.Elect)
	if !isElection || record == nil || fsm.RecordsGroupHistory(level) {
		return change
	}
	c.Had = nil
	isWinner := func(m masters.GroupMember) bool { return m.ID == c.Winner }
	isCandidate := slices.ContainsFunc(record.Candidates(state.ElectionRules().Unclean), isWinner)
	if isCandidate && c.Winner != record.Master || record.IsInSwitchover() {
		return c
	}
	// A Follow cancels a switchover that has begun meanwhile, so it skips the epoch in which the master may have stepped down.
	return masters.Follow{Master: c.Winner, MasterEpoch: max(c.MasterEpoch, c.Above) + 2, BasedOn: c.SyncEpoch}
}

const (
	conversionLimit = 10 * time.Minute // how long an early slave waits for its master to restart
	maxEarlySlaves  = 1000
)

// earlySlaves remembers the brokers that this peer has refused because their group had a master without a controller.
type earlySlaves struct {
	mu      sync.Mutex // guards masters
	masters map[earlySlave]formerMaster
}

type earlySlave struct{ group, addr string }

type formerMaster struct {
	addr string
	seen time.Time
}

func (m formerMaster) isExpired() bool { return time.Since(m.seen) > conversionLimit }

func (e *earlySlaves) note(group, addr, masterAddr string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.masters == nil {
		e.masters = make(map[earlySlave]formerMaster)
	}
	maps.DeleteFunc(e.masters, func(_ earlySlave, m formerMaster) bool { return m.isExpired() })
	slave := earlySlave{strings.Clone(group), strings.Clone(addr)} // the request's strings would keep it in memory
	if _, isKnown := e.masters[slave]; isKnown || len(e.masters) < maxEarlySlaves {
		e.masters[slave] = formerMaster{masterAddr, time.Now()}
	}
}

// masterOf returns the address of the master that a member must wait for, or "".
func (e *earlySlaves) masterOf(record *masters.Record, addr string) string {
	if len(record.InSync) > 0 { // the group has had its first election
		return ""
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if master := e.masters[earlySlave{record.Name, addr}]; !master.isExpired() {
		return master.addr
	}
	return ""
}
