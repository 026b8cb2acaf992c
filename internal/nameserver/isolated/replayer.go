package isolated

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/internal/nameserver/liveness"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/util/pauseclock"
	"namesrv/internal/util/wait"
)

const (
	checkInterval = 250 * time.Millisecond // time between two checks whether this peer is isolated, and which brokers have left it
	scanInterval  = 5 * time.Second        // longest time between two scans for silent brokers

	// When this peer is current again, the brokers that it hides are asked anew, which takes queryTime. The leader then has until
	// hideTime to remove those that are dead.
	queryTime, hideTime = 5500 * time.Millisecond, 8 * time.Second
)

// Config contains the parts of a peer that a JournalReplayer uses.
type Config struct {
	Store    *store.Store
	Sessions *liveness.Sessions
	Clock    *pauseclock.Clock
	Logger   hclog.Logger
}

// JournalReplayer looks after the journal of one peer.
type JournalReplayer struct {
	Config
	overlay *store.Overlay
	sole    soleCluster
	expirer *liveness.Expirer
}

// New returns the JournalReplayer of a peer, and lets its store use the overlay.
func New(cfg Config) *JournalReplayer {
	r := &JournalReplayer{Config: cfg, overlay: cfg.Store.Tables.Overlay, sole: soleCluster{cfg.Store.Raft, cfg.Store, cfg.Sessions}}
	r.expirer = liveness.NewIsolatedExpirer(r.overlay, cfg.Clock, scanInterval, cfg.Logger, r.sole.remove)
	cfg.Store.UseOverlay(r.sole)
	return r
}

// Run removes dead brokers from the overlay while this peer is isolated, and hands the journal over whenever it can. It returns when ctx ends.
func (r *JournalReplayer) Run(ctx context.Context) {
	var handing sync.WaitGroup
	defer handing.Wait()
	handing.Go(func() { r.keepReplaying(ctx) })
	for wait.Tick(ctx, 2*checkInterval) {
		if len(r.Sessions.RecentlyGone()) > 0 {
			_, _ = r.Store.Raft.ReadIndex(ctx) // without requests, this peer would not know that it is isolated
		}
		if r.Store.JournalsWrites() {
			r.follow(ctx)
		}
		if !r.Store.Raft.IsIsolated() {
			r.Sessions.SetCutOff(false)
			r.endSilence(ctx)
		}
	}
}

// follow runs the expirer of the overlay until this peer is no longer isolated.
func (r *JournalReplayer) follow(ctx context.Context) {
	var leading sync.WaitGroup
	defer leading.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	leading.Go(func() { r.expirer.Lead(ctx, r.sole, 0) })
	for wait.Sleep(ctx, checkInterval) && r.Store.JournalsWrites() {
		if gone := r.Sessions.RecentlyGone(); len(gone) > 0 {
			r.expirer.Disconnected(gone)
		}
		r.reveal(nil)
	}
}

// reveal shows the hidden brokers again that have given a sign of life, or are in the given list. It returns the others.
func (r *JournalReplayer) reveal(responding []string) (hidden []string) {
	isBack := make(map[*store.OverlayEntry]bool)
	for _, entries := range r.overlay.Entries(isSilence) {
		for _, e := range entries {
			if isBack[e] = slices.Contains(responding, e.Key) || r.Sessions.WasAliveSince(e.Key, e.At); !isBack[e] {
				hidden = append(hidden, e.Key)
			}
		}
	}
	r.overlay.Drop(func(e *store.OverlayEntry) bool { return isBack[e] })
	return hidden
}

func isSilence(e *store.OverlayEntry) bool { return e.IsSilence }

// endSilence shows the hidden brokers again when this peer is no longer isolated. Those that still do not answer stay hidden until
// the leader has judged them, so that no dead broker returns to the routes.
func (r *JournalReplayer) endSilence(ctx context.Context) {
	hidden := r.reveal(nil)
	for began := time.Now(); len(hidden) > 0 && time.Since(began) < hideTime; {
		hidden = r.reveal(r.Sessions.Probe(ctx, hidden))
		hidden = slices.DeleteFunc(hidden, func(key string) bool { return r.Store.State().RegisteredByKey(key) == nil && !r.hasSpoken(key) })
		if time.Since(began) > queryTime {
			r.reportGone(ctx, hidden)
		}
		if !wait.Sleep(ctx, checkInterval) || r.Store.JournalsWrites() {
			return
		}
	}
	r.overlay.Drop(isSilence)
}

// hasSpoken reports whether the journal has something that a broker has said.
func (r *JournalReplayer) hasSpoken(key string) bool {
	return len(r.overlay.Entries(func(e *store.OverlayEntry) bool { return e.Key == key && !e.IsSilence })) > 0
}

// reportGone makes the leader ask about some brokers. It keeps those that answer, or that any peer hears.
func (r *JournalReplayer) reportGone(ctx context.Context, keys []string) {
	for part := range slices.Chunk(keys, liveness.MaxGone) {
		if err := liveness.ReportGone(ctx, r.Store.Raft, part); err != nil {
			r.Logger.Debug("failed to report dead brokers to the leader", "error", err)
		}
	}
}
