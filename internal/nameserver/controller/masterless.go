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
func (m *masterlessGroups) begin(due []string) (groups []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.electing == nil {
		m.electing = make(map[string]bool)
	}
	stillFailed := make(map[string]bool)
	for _, name := range due {
		if m.failed[name] {
			stillFailed[name] = true
		}
		if !m.electing[name] {
			m.electing[name], groups = true, append(groups, name)
		}
	}
	m.failed = stillFailed
	return groups
}

func (m *masterlessGroups) end(name string, hasFailed bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.electing, name)
	delete(m.failed, name)
	if hasFailed {
		m.failed[name] = true
	}
}

func (m *masterlessGroups) clear() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.electing, m.failed = nil, nil
}

// masterless returns the number of groups in which no broker could become master.
func (m *masterlessGroups) masterless() int64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return int64(len(m.failed))
}
