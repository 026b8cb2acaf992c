package store

import (
	"context"
	"maps"

	"namesrv/fsm"
)

// A restart ends a wipe, but the leader refuses the end of a broker that already runs again. So a peer remembers each end that it has
// heard alone until it has stored the broker's next registration.

func (o *Overlay) rememberEndLocked(e *OverlayEntry) {
	if stored := o.stored.State(); e.IsEnd() && !e.IsSilence {
		maps.DeleteFunc(o.ends, func(key string, _ fsm.JournalEntry) bool { return stored.RegisteredByKey(key) == nil })
		o.ends[e.Key] = e.JournalEntry
	}
}

// FinishRestart follows a broker's registration. It ends a wipe that has lasted because the log has missed the broker's end.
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
