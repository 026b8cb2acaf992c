package controller

import (
	"context"
	"maps"
	"slices"
	"time"

	"namesrv/fsm"
	"namesrv/fsm/masters"
	"namesrv/internal/util/panics"
	"namesrv/internal/util/wait"
)

// The leader commits the peers' buffers (progress.go) when a member stops following the group's log, because its
// heartbeats could then no longer refill them. An election carries them itself.

const (
	// checkpointInterval limits the entries that cover a power cut of all brokers and peers at once.
	checkpointInterval = 5 * time.Minute

	// checkpointAge is how old the offsets of such an entry are. A quiet broker flushes only every 10 s, so with fresher
	// ones, most groups would wait for all their members after a power cut.
	checkpointAge = 30 * time.Second

	// maxGroupsPerEntry keeps an entry within the log's limit even if the names have 1 kB each.
	maxGroupsPerEntry = 1000
)

// mayHaveLostMember reports whether a member may have stopped following a group since this leader last checked it.
func (t *electorTerm) mayHaveLostMember(record *masters.Record) bool {
	checked, _ := t.checkedInSync.Load(record.Name)
	isSilent := func(id int64) bool { return !t.heartbeats.isAlive(record.Name, id) }
	if checked != record.SyncEpoch || slices.ContainsFunc(record.InSync, isSilent) {
		return true
	}
	return len(record.InSync) < len(record.Members) && hasNewsOfLostMember(record, t.heartbeats.of(record), false)
}

// hasNewsOfLostMember reports whether the buffers have more than the record about a member that has stopped or fallen
// silent. If hasSetChanged is true, one that has left the in-sync set counts too.
func hasNewsOfLostMember(record *masters.Record, known map[int64]BrokerStatus, hasSetChanged bool) bool {
	for id, had := range withBuffers(record, known).Had {
		hasLeft := hasSetChanged && !record.IsInSync(id)
		if isLost := !known[id].isUp() || hasLeft || record.Restarted; isLost && had > record.Had[id] {
			return true
		}
	}
	return false
}

// commitLostMembers commits the buffers of those groups in which they have news about a member that has stopped, fallen
// silent or left the in-sync set.
func (t *electorTerm) commitLostMembers(ctx context.Context, groups []string, known []map[int64]BrokerStatus) {
	news, checked := make(map[string]masters.Progress), make(map[string]int32)
	for i, name := range groups {
		record := t.tables.State().MasterRecord(name)
		if record == nil {
			continue
		}
		checked[name] = record.SyncEpoch
		if last, _ := t.checkedInSync.Load(name); hasNewsOfLostMember(record, known[i], last != record.SyncEpoch) {
			news[name] = progressOf(record, known[i])
		}
	}
	if t.commit(ctx, news) { // otherwise, the next scan tries again
		for name, epoch := range checked {
			t.checkedInSync.Store(name, epoch)
		}
	}
}

// commitCheckpoints commits the buffers of all groups that have grown, until ctx ends.
func (t *electorTerm) commitCheckpoints(ctx context.Context) {
	var news map[string]masters.Progress
	for wait.Sleep(ctx, checkpointAge) {
		if len(news) > 0 && t.commit(ctx, news) && !wait.Sleep(ctx, checkpointInterval) {
			return
		}
		_ = panics.Catch(t.log, "collect the progress of broker groups", func() { news = t.collectProgress(ctx) })
	}
}

func (t *electorTerm) collectProgress(ctx context.Context) map[string]masters.Progress {
	state := t.tables.State()
	records := slices.Collect(state.MasterRecords())
	if len(records) == 0 || !state.Settings().EnableControllerInNamesrv {
		return nil
	}
	names, news := make([]string, len(records)), make(map[string]masters.Progress)
	for i, record := range records {
		names[i] = record.Name
	}
	for i, known := range queryAll(ctx, t.node, names) {
		if progress := progressOf(records[i], known); records[i].WithProgress(progress) != records[i] {
			news[names[i]] = progress
		}
	}
	return news
}

// commit reports whether the log has the progress of some groups afterwards.
func (t *electorTerm) commit(ctx context.Context, news map[string]masters.Progress) bool {
	level := t.node.FeatureLevel()
	for names := range slices.Chunk(slices.Collect(maps.Keys(news)), maxGroupsPerEntry) {
		part := make(map[string]masters.Progress)
		for _, name := range names {
			part[name] = news[name]
		}
		if _, err := t.node.ProposeInTerm(ctx, t.term, fsm.RecordProgress(part).Encode(level)); err != nil {
			t.fail("failed to record the progress of broker groups", "groups", len(part), "error", err)
			return false
		}
	}
	return true
}
