package controller

import "sync"

// masterlessGroups records which broker groups need a new master. It is empty unless this peer is the leader.
type masterlessGroups struct {
	mu       sync.Mutex
	electing map[string]bool // an election is under way
	failed   map[string]bool // in the last election, no broker could become master
}

// begin stores which groups need a master now, and returns those in which no election is under way. The caller must
// start an election in each of them, and call end after it.
func (v *masterlessGroups) begin(due []string) (groups []string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.electing == nil {
		v.electing = make(map[string]bool)
	}
	stillFailed := make(map[string]bool)
	for _, name := range due {
		if v.failed[name] {
			stillFailed[name] = true
		}
		if !v.electing[name] {
			v.electing[name], groups = true, append(groups, name)
		}
	}
	v.failed = stillFailed
	return groups
}

func (v *masterlessGroups) end(name string, hasFailed bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	delete(v.electing, name)
	delete(v.failed, name)
	if hasFailed {
		v.failed[name] = true
	}
}

func (v *masterlessGroups) clear() {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.electing, v.failed = nil, nil
}

// masterless returns the number of groups in which no broker could become master.
func (v *masterlessGroups) masterless() int64 {
	v.mu.Lock()
	defer v.mu.Unlock()
	return int64(len(v.failed))
}
