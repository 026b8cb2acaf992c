package simulator

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"

	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
)

// This file checks Raft's election safety in every schedule: no term has two leaders.

// leaderLine is logged as soon as Raft has elected a peer. The line "leading" would miss a leader that commits nothing.
var leaderLine = regexp.MustCompile(`cluster: leader is known: leader=\S+ member=(\S+) .*term=(\d+)`)

// term identifies an election. A recovery creates a new cluster, which can reuse the term numbers of the old one.
type term struct {
	cluster string
	number  uint64
}

// leaderWatch is a writer for a peer's log that checks that no term has two leaders.
type leaderWatch struct {
	w   *world
	run *peerRun
	dir string // of that run
}

// Write runs without the lock of the world.
func (l leaderWatch) Write(line []byte) (int, error) {
	if found := leaderLine.FindStringSubmatch(string(line)); found != nil && l.run.alive.Err() == nil {
		number, err := strconv.ParseUint(found[2], 10, 64)
		must(err)
		won := term{identityIn(l.dir).UUID, number}
		l.w.spawn(func() { l.w.checkWinner(won, found[1]) })
	}
	return len(line), nil
}

// checkWinner has one exception: a voter whose restored volume is missing its vote in a term can vote in it again.
func (w *world) checkWinner(t term, member string) {
	first, isTaken := w.leaders[t]
	w.leaders[t] = member
	isVoteLost := slices.ContainsFunc(w.lostVotes, func(lost lostVotes) bool { return lost.include(t) })
	isRight := !isTaken || first == member || isVoteLost
	w.expect(oneLeader, isRight, "", "%s and %s have both won term %d", first, member, t.number)
}

// lostVotes is the range of terms in which a peer may have voted between the copy of its volume and the restore.
type lostVotes struct {
	cluster     string
	first, last uint64
}

func (l lostVotes) include(t term) bool {
	return t.cluster == l.cluster && l.first <= t.number && t.number <= l.last
}

// loseVotes records the votes that are stored in a data directory, but not in the copy that replaces it.
func (w *world) loseVotes(dir, copied string) {
	w.lostVotes = append(w.lostVotes, lostVotes{identityIn(dir).UUID, w.lastVoteIn(copied) + 1, w.lastVoteIn(dir)})
}

// lastVoteIn returns the term of the last vote in a data directory, or 0.
func (w *world) lastVoteIn(dir string) uint64 {
	path := filepath.Join(w.copyDir(dir), "raft.db") // opening the file changes it
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return 0
	}
	store, err := raftboltdb.NewBoltStore(path)
	must(err)
	defer store.Close()
	number, err := store.GetUint64([]byte("LastVoteTerm"))
	if !errors.Is(err, raftboltdb.ErrKeyNotFound) {
		must(err)
	}
	return number
}
