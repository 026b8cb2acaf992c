package nameserver

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/nameserver/clients"
	"namesrv/internal/nameserver/controller"
	"namesrv/internal/nameserver/liveness"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/util/pauseclock"
)

// cleanInterval is how often a peer forgets the brokers that the tables no longer contain.
const cleanInterval = 5 * time.Second

// Sessions is what this peer knows about the programs that are connected to it. It is kept in memory only.
type Sessions struct {
	brokers    *liveness.Sessions     // registered brokers
	heartbeats *controller.Heartbeats // brokers that use the controller, registered or not
	clients    *clients.Tracker       // clients that have asked for routes
	clock      *pauseclock.Clock
}

// NewSessions returns an empty record. The caller must run the method clock.Run in a goroutine, because the clock is only
// correct while this method runs.
func NewSessions(tables *store.Tables, clock *pauseclock.Clock, client *brokerclient.Client) *Sessions {
	return &Sessions{
		brokers:    liveness.NewSessions(tables, clock, client),
		heartbeats: controller.NewHeartbeats(tables, clock),
		clients:    clients.New(tables.State),
		clock:      clock,
	}
}

// AcceptsQueries reports whether this peer can query a broker without causing an error in the broker's log.
func (s *Sessions) AcceptsQueries(key string) bool { return s.brokers.AcceptsQueries(key) }

// Reachable returns the sorted keys of the brokers whose ports this peer can reach.
func (s *Sessions) Reachable() []string { return s.brokers.Reachable() }

// AssumeReachable takes the last result of Reachable before a restart.
func (s *Sessions) AssumeReachable(keys []string) { s.brokers.AssumeReachable(keys) }

// Run tells the leader about brokers that may be gone, and forgets removed brokers. It returns when ctx ends.
func (s *Sessions) Run(ctx context.Context, members liveness.Members, logger hclog.Logger) {
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() { s.brokers.Run(ctx, members, logger) })
	running.Go(func() { s.heartbeats.Run(ctx, members, logger) })
	running.Go(func() { s.heartbeats.Report(ctx, members) })
	tick := time.NewTicker(cleanInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			s.brokers.Clean()
			s.heartbeats.Clean()
		}
	}
}
