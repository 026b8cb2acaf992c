package findings

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"namesrv/internal/toolkit/diagnose/fleet"
)

// LongestRegistrationGap is a little more than the longest interval at which a running broker registers.
const LongestRegistrationGap = 65 * time.Second

func (b Broker) isSeen(now time.Time) bool { return now.Sub(b.Seen) < LongestRegistrationGap }

// missingSlaves sorts the addresses of a lone master's other brokers by the reason why they are not in sync.
type missingSlaves struct {
	behind  []string // they run in controller mode
	plain   []string // they run without it
	down    []string
	downIDs []int64
}

// loneMasters finds groups that have several brokers, but would not survive the loss of their master.
func loneMasters(in *Input) (found []Finding) {
	for _, g := range in.Roster {
		master := in.loneMasterOf(&g)
		if master == nil {
			continue
		}
		causes, fix := in.missingSlavesOf(&g, master).explain(g.Name)
		if len(causes) == 0 {
			continue
		}
		found = append(found, Finding{
			Title: fmt.Sprintf("Broker %s has no slave that is in sync", g.Name),
			Affects: fmt.Sprintf("Only its master %s has the latest messages. If it stops, the group has no master, "+
				"and if its disk fails, they are lost. %s", joinNames([]string{master.Addr}), strings.Join(causes, " ")),
			About: about(kindBroker, g.Name),
			Fix:   strings.Join(fix, "\n"),
		})
	}
	return found
}

// loneMasterOf returns a group's only in-sync broker, or nil if it has several, or if that one does not serve.
func (in *Input) loneMasterOf(g *fleet.Group) *fleet.Member {
	inSync := g.InSync()
	if len(inSync) != 1 || !inSync[0].IsRunning || in.hasElectionWait(g.Name) {
		return nil
	}
	return &inSync[0]
}

func (in *Input) missingSlavesOf(g *fleet.Group, master *fleet.Member) (m missingSlaves) {
	running := []string{master.Addr}
	for _, member := range g.Members {
		if member.IsRunning && !slices.Contains(running, member.Addr) {
			m.behind, running = append(m.behind, member.Addr), append(running, member.Addr)
		}
	}
	if routed := in.group(g.Name); routed != nil {
		for _, b := range routed.Brokers {
			if b.isSeen(in.Now) && !slices.Contains(running, b.Address) {
				m.plain, running = append(m.plain, b.Address), append(running, b.Address)
			}
		}
	}
	for _, member := range g.Members {
		isReplaced := slices.Contains(running, member.Addr) // a broker with a new store leaves its old ID behind
		if member.ControllerID != 0 && !isReplaced {
			m.down, m.downIDs = append(m.down, member.Addr), append(m.downIDs, member.ControllerID)
		}
	}
	return m
}

// explain returns a sentence for each cause, and the lines of the fix.
func (m missingSlaves) explain(group string) (causes, fix []string) {
	if len(m.behind) > 0 {
		causes = append(causes, "Behind: "+joinNames(m.behind)+".")
		fix = append(fix,
			byHand("check that %s can reach the master's haListenPort, and is not an asyncLearner", joinNames(m.behind)),
			byHand("if the peers' volumes were restored, restart it, so that its master reports it again"),
			byHand("if the store.log of the slave or the master says \"Failed to find\", it will never catch up: "+
				"it needs an empty store, for which its master may need a fix first; see docs/failover.md#repair-a-slave"))
	}
	if len(m.plain) > 0 {
		causes = append(causes, "Not in controller mode: "+joinNames(m.plain)+".")
		fix = append(fix, byHand("restart %s with enableControllerMode=true and the master's controllerAddr", joinNames(m.plain)))
	}
	if len(m.down) > 0 {
		causes = append(causes, "Down: "+joinNames(m.down)+".")
		fix = append(fix,
			byHand("start %s", joinNames(m.down)),
			byHand("only if it will never return: %s", cleanCommand(group, m.downIDs)))
	}
	return causes, fix
}
