package alone

import (
	"cmp"
	"context"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"namesrv/fsm"
	"namesrv/internal/panics"
	"namesrv/nameserver/presence"
	"namesrv/nameserver/store"
)

const (
	// handOverLimit is how long clients still get the copy when the peer has a leader again. Brokers repeat what is left.
	handOverLimit = 5 * time.Second
	reportPause   = 250 * time.Millisecond // time between two reports about dead brokers
	answerLimit   = time.Second            // wait for a broker that the majority has removed
	maxGroups     = 16                     // number of broker groups that are registered at the same time
)

// handOver brings what the copy has learned into the log, so that no route falls back, and drops the copy. If this peer is
// alone again meanwhile, the copy stays.
func (k *Keeper) handOver(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, handOverLimit)
	defer cancel()
	f, groups := k.group.tables.Fork(), len(k.group.tables.Differences())
	for {
		version := f.State()
		if ctx.Err() == nil {
			if _, err := k.Store.Current(ctx); err != nil {
				return // the leader is gone again
			}
			k.registerLiving(ctx, f, version)
			k.reportDead(ctx, f, version)
		}
		if k.Store.FollowsAlone() {
			return
		}
		if k.group.tables.Drop(version) {
			k.Logger.Info("dropped the copy of the tables", "changed_brokers", groups)
			return
		}
	}
}

// registerLiving registers the brokers that differ, and are still connected.
func (k *Keeper) registerLiving(ctx context.Context, f *store.Fork, version *fsm.State) {
	if k.Store.State().AccessPolicy() != f.Base.AccessPolicy() {
		return // the new policy may refuse them
	}
	var running errgroup.Group
	running.SetLimit(maxGroups)
	for g := range version.Brokers() {
		running.Go(func() error {
			return panics.Catch(k.Logger, "hand over a broker group", func() {
				for l := range version.LivesOf(g) { // the master comes first
					k.register(ctx, f, version, l)
				}
			})
		})
	}
	_ = running.Wait() // Catch has logged the error
}

func (k *Keeper) register(ctx context.Context, f *store.Fork, version *fsm.State, l *fsm.Live) {
	key := fsm.Key(l.Cluster, l.Broker, l.Addr)
	conn, stored := k.Sessions.ConnOf(key), k.Store.State()
	isStored := stored.LiveByKey(key) != nil
	if ctx.Err() != nil || conn == nil || isStored && version.HasSameEntries(f.Base, l) || k.hasNewer(stored, l, f.Began) {
		return
	}
	if !isStored && f.Base.LiveByKey(key) != nil && !k.Sessions.Answers(ctx, conn, answerLimit) {
		return // the majority has removed it, and this peer has missed its end
	}
	wasDeleted := func(topic string) bool {
		return stored.Broker(l.Broker) != nil && hasTopic(f.Base, l.Broker, topic) && !hasTopic(stored, l.Broker, topic)
	}
	if err := k.Registrations.Repeat(ctx, conn, version.RegistrationOf(l, wasDeleted)); err != nil {
		k.Logger.Debug("a registration was not handed over", append(presence.BrokerFields(l), "error", err)...)
	}
}

// hasNewer reports whether the log has a registration for the address or the id of a broker that is newer than the copy.
// One with an earlier data version, or from a broker that has left, is not: it has waited for the disk or the majority.
func (k *Keeper) hasNewer(stored *fsm.State, l *fsm.Live, began uint64) bool {
	g := stored.Broker(l.Broker)
	return g != nil && slices.ContainsFunc(slices.Collect(stored.LivesOf(g)), func(other *fsm.Live) bool {
		theirs, ours := other.DataVersion, l.DataVersion
		isEarlier := other.Addr == l.Addr && cmp.Or(cmp.Compare(theirs.Timestamp, ours.Timestamp), cmp.Compare(theirs.Counter, ours.Counter)) < 0
		hasLeft := k.Sessions.HasClosed(fsm.Key(other.Cluster, other.Broker, other.Addr))
		return other.Registered > began && (other.Addr == l.Addr || other.ID == l.ID) && !isEarlier && !hasLeft
	})
}

func hasTopic(state *fsm.State, broker, topic string) bool {
	t := state.Topic(topic)
	return t != nil && t.Queue(broker) != nil
}

// reportDead tells the leader about the brokers that have left the copy, until it has removed them or ctx ends. The leader
// keeps those that another peer hears.
func (k *Keeper) reportDead(ctx context.Context, f *store.Fork, version *fsm.State) {
	for {
		var dead []string
		for key, l := range k.Store.State().Lives() {
			if version.LiveByKey(key) == nil && k.Sessions.ConnOf(key) == nil && (l.Registered <= f.Began || k.Sessions.HasClosed(key)) {
				dead = append(dead, key)
			}
		}
		if len(dead) == 0 {
			return
		}
		if err := presence.ReportGone(ctx, k.Store.Group, dead[:min(len(dead), presence.MaxGone)]); err != nil {
			k.Logger.Debug("the leader was not told about dead brokers", "error", err)
		}
		if !sleep(ctx, reportPause) {
			return
		}
	}
}
