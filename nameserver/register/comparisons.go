package register

import (
	"maps"
	"sync"

	"namesrv/fsm"
)

// comparison describes a registration that did not change the tables. A broker sends the same registration every 30 s,
// and it can have several megabytes. As long as neither its bytes nor the tables change, the server need not decode it,
// and need not compare it with the tables again.
type comparison struct {
	digest uint64
	basis  fsm.Basis // version of the tables with which the registration was compared
}

// comparisons holds the last comparison of each broker, by its key.
type comparisons struct {
	mu       sync.Mutex // this mutex guards the fields below
	byBroker map[string]comparison
	cleanAt  int // number of brokers at which those that are no longer registered are forgotten
}

func (c *comparisons) get(key string) comparison {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.byBroker[key]
}

// set stores the comparison of a registration with the given tables.
func (c *comparisons) set(key string, last comparison, state *fsm.State) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.byBroker) >= c.cleanAt {
		maps.DeleteFunc(c.byBroker, func(key string, _ comparison) bool { return state.LiveByKey(key) == nil })
		c.cleanAt = 2*len(c.byBroker) + 16
	}
	if c.byBroker == nil {
		c.byBroker = make(map[string]comparison)
	}
	c.byBroker[key] = last
}
