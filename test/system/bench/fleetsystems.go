package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
)

// setup is a column in the table of a fleet: which servers run, and where the clients are.
type setup struct {
	key    string // name for the flag --systems, and in the table
	starts string // argument for start
	at     int    // index of the server that has all clients, or spread; the leader has index 0
	rival  string // key of the setup with which this one is compared, unless there is another build
}

func (s setup) isStock() bool { return s.starts == stock || s.starts == threeStock }

// spread means that each server has an equal share of the clients.
const spread = -1

var setups = []setup{
	{"stock", stock, 0, ""},
	{"ours", ours, 0, "stock"},
	{"stock3", threeStock, 0, ""},
	{"leader", leader, 0, "stock3"},
	{"follower", leader, 1, "stock3"},
	{"stock3-spread", threeStock, spread, ""},
	{"spread", leader, spread, "stock3-spread"},
	{"other", other, 0, ""},
	{"other-leader", otherLeader, 0, ""},
	{"other-follower", otherLeader, 1, ""},
	{"other-spread", otherLeader, spread, ""},
}

// fleetSetups returns the setups that the flag --systems selects.
func (o options) fleetSetups() ([]setup, error) {
	usual := "stock,ours,stock3,leader,stock3-spread,spread"
	if o.other != "" {
		usual = "ours,other,leader,other-leader,spread,other-spread"
	}
	var chosen []setup
	for key := range strings.SplitSeq(cmp.Or(o.chosen, usual), ",") {
		i := slices.IndexFunc(setups, func(s setup) bool { return s.key == key })
		if i < 0 || o.other == "" && strings.HasPrefix(key, "other") {
			return nil, fmt.Errorf("--systems has the unknown server %q; the top of scripts/bench lists them", key)
		}
		s := setups[i]
		if o.other != "" && s.rival != "" {
			s.rival = strings.TrimSuffix("other-"+key, "-ours")
		}
		chosen = append(chosen, s)
	}
	return chosen, nil
}

// site is running servers with a place for the clients.
type site struct {
	*system
	at int // see setup
}

// serverOf returns the address of the server that client i asks.
func (s site) serverOf(i int) string {
	if s.at == spread {
		return s.addrs[i%len(s.addrs)]
	}
	return s.addrs[s.at]
}

// running keeps servers between the measurements, so that they stay warm. Setups that start the same servers share them.
type running struct {
	o       options
	dir     string
	systems map[string]*system // by setup.starts
	warmFor fleet              // the fleet that has warmed them
}

// siteOf returns the servers of a setup, and starts them if necessary.
func (r *running) siteOf(ctx context.Context, s setup) (site, error) {
	if r.systems[s.starts] == nil {
		started, err := start(ctx, r.o, r.dir, s.starts)
		if err != nil {
			return site{}, err
		}
		r.systems[s.starts] = started
	}
	return site{r.systems[s.starts], s.at}, r.systems[s.starts].putLeaderFirst(ctx)
}

func (r *running) stop() {
	for _, s := range r.systems {
		s.stop()
	}
	clear(r.systems)
	r.warmFor = fleet{}
}
