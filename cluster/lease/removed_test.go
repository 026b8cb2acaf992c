package lease

import "testing"

func TestRemovedSlowMemberIsForgotten(t *testing.T) {
	withLeader(t, func(t *testing.T, l *leader) {
		l.wantGrant("at first", "b", true)
		l.delay.Store(-1)
		l.wantWait("a write after b has died", MaxWait)
		l.Members = func() []string { return []string{"a"} }
		l.wantWait("a write after its removal", 0)
		if len(l.slow)+len(l.backoffs) > 0 {
			t.Errorf("still remembered: %v, %v", l.slow, l.backoffs)
		}
	})
}
