package membership

import "time"

// SlowWrite is the time for one write to the Raft log from which the disk of a member counts as slow. Such a member is
// the last choice for the leadership, and namesrv doctor reports it.
const SlowWrite = 250 * time.Millisecond
