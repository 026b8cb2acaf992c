package controller

import "sync"

// masterlessGroups records which broker groups need a new master. It is empty unless this peer is the leader.
type masterlessGroups struct {
	mu      sync.Mutex // this mutex guards the field below
	byGroup map[string]*masterlessGroup
}

// masterlessGroup is the state of a group that needs a master.
type masterlessGroup struct {
	electing   bool // an election is under way
	masterless bool // in the last election, no broker could become master
}

// This method stores which groups need a master now, and returns those in which no election is under way. The caller
// must start an election in each returned group, and call vacancies.end after it.
func (v *masterlessGroups) begin(due []string) (groups []string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	before := v.byGroup
	v.byGroup = make(map[string]*masterlessGroup)
	for name, g := range before {
		if g.electing {
			v.byGroup[name] = g
		}
	}
	for _, name := range due {
		g := before[name]
		if g == nil {
			g = new(masterlessGroup)
		}
		v.byGroup[name] = g
		if !g.electing {
			g.electing = true
			groups = append(groups, name)
		}
	}
	return groups
}

func (v *masterlessGroups) end(name string, masterless bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	*v.byGroup[name] = masterlessGroup{masterless: masterless}
}

func (v *masterlessGroups) clear() {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.byGroup = nil
}

// This method returns the number of groups in which no broker could become master.
func (v *masterlessGroups) masterless() (groups int64) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, g := range v.byGroup {
		if g.masterless {
			groups++
		}
	}
	return groups
}
