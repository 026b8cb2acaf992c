package simulator

import (
	"cmp"
	"slices"
)

// messageLog is a broker's messages and its file epochFileCheckpoint, as in RocketMQ's EpochFileCache.
type messageLog struct {
	starts []epochStart // shared between brokers, so it must not change in place
	offset int          // of its end
}

// epochStart is the offset at which a master's log ended when it began an epoch.
type epochStart struct{ epoch, offset int }

// logEnd is what a broker reports about its log.
type logEnd struct{ epoch, offset int }

func (l logEnd) isBefore(other logEnd) bool {
	return cmp.Or(cmp.Compare(l.epoch, other.epoch), cmp.Compare(l.offset, other.offset)) < 0
}

// lastStart returns the epoch 0 if the log has none.
func (l messageLog) lastStart() epochStart {
	if len(l.starts) == 0 {
		return epochStart{0, -1}
	}
	return l.starts[len(l.starts)-1]
}

func (l messageLog) end() logEnd { return logEnd{l.lastStart().epoch, l.offset} }

// begin replaces the start of an epoch that the log has already. It does not file an epoch that starts where the last
// one did, or that is older than it.
func (l *messageLog) begin(epoch int) {
	if l.lastStart().epoch == epoch {
		l.starts = l.starts[:len(l.starts)-1]
	}
	if last := l.lastStart(); last.epoch < epoch && last.offset < l.offset {
		l.starts = append(slices.Clip(l.starts), epochStart{epoch, l.offset})
	}
}

// findsPlaceIn reports whether a slave can copy a master's log. Unless it is new, one epoch must start at the same
// offset in both.
func (l messageLog) findsPlaceIn(master messageLog) bool {
	isShared := func(s epochStart) bool { return slices.Contains(master.starts, s) }
	return len(l.starts) == 0 || slices.ContainsFunc(l.starts, isShared)
}
