package store

import (
	"context"
	"maps"

	"namesrv/fsm"
)

// A broker's restart ends a wipe of its write permission. An isolated peer journals the broker's end (its unregistration or
// disconnect), but the leader rejects that entry on replay if the broker is running again. The peer therefore remembers each
// journaled end until it has committed the broker's next registration.

func (o *Overlay) rememberEndLocked(e *OverlayEntry) {
	if stored := o.stored.State(); e.IsEnd() && !e.IsSilence {
		maps.DeleteFunc(o.ends, func(key string, _ fsm.JournalEntry) bool { return stored.RegisteredByKey(key) == nil })
		o.ends[e.Key] = e.JournalEntry
	}
}

// FinishRestart must be called after a broker has registered. It ends a wipe that is still in effect only because the
// broker's previous shutdown never reached the Raft log.
func (s *Store) FinishRestart(ctx context.Context, key string) error {
	c := s.Tables.Overlay
	c.mu.Lock()
	end, found := c.ends[key]
	c.mu.Unlock()
	if !found || s.IsOverlay() {
		return nil
	}
	if s.State().KeepsWipeAfter(end) {
		if _, err := s.Change(ctx, fsm.EndWipe(end.Group), nil); err != nil {
			return err
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.ends, key)
	return nil
}
