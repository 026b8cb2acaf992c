package alone

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/internal/awake"
	"namesrv/internal/panics"
	"namesrv/nameserver/presence"
	"namesrv/nameserver/register"
	"namesrv/nameserver/store"
)

const (
	checkInterval = 500 * time.Millisecond // time between two checks whether this peer is alone, and which brokers have left it
	scanInterval  = 5 * time.Second        // longest time between two scans for silent brokers
)

// Config contains the parts of a peer that a Keeper uses.
type Config struct {
	Store         *store.Store
	Sessions      *presence.Sessions
	Registrations *register.Handlers
	Clock         *awake.Clock
	Logger        hclog.Logger
}

// Keeper looks after the copy of one peer.
type Keeper struct {
	Config
	group   group
	expirer *presence.Expirer
}

// New returns the Keeper of a peer, and lets its store use the copy.
func New(cfg Config) *Keeper {
	tables := cfg.Store.Tables.Copy
	k := &Keeper{Config: cfg, group: group{cfg.Store.Group, tables, cfg.Sessions}, expirer: presence.NewExpirer(tables, cfg.Clock, scanInterval, cfg.Logger)}
	k.expirer.Alone = true
	cfg.Store.UseCopy(k.group)
	return k
}

// Run removes dead brokers from the copy while this peer is alone, and hands the copy over afterwards. It returns when ctx ends.
func (k *Keeper) Run(ctx context.Context) {
	for sleep(ctx, checkInterval) {
		if len(k.Sessions.RecentlyGone()) > 0 {
			_, _ = k.Store.Group.ReadIndex(ctx) // without requests, this peer would not know that it is alone
		}
		if k.Store.FollowsAlone() {
			k.follow(ctx)
		}
		if k.group.tables.Fork() != nil {
			_ = panics.Catch(k.Logger, "hand over the copy of the tables", func() { k.handOver(ctx) })
		}
	}
}

// follow runs the expirer of the copy until this peer is no longer alone.
func (k *Keeper) follow(ctx context.Context) {
	k.Sessions.Alone.Store(true)
	defer k.Sessions.Alone.Store(false)
	var leading sync.WaitGroup
	defer leading.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	leading.Go(func() { k.expirer.Lead(ctx, k.group, 0) })
	for sleep(ctx, checkInterval) && k.Store.FollowsAlone() {
		if gone := k.Sessions.RecentlyGone(); len(gone) > 0 {
			k.expirer.Disconnected(gone)
		}
	}
}

// sleep waits for the duration d. It returns false if ctx ends first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
