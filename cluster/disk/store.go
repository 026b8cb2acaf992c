package disk

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"namesrv/internal/util/sysio"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// The database keys under which hashicorp/raft stores its term, and the term of its last vote.
var currentTerm, lastVoteTerm = []byte("CurrentTerm"), []byte("LastVoteTerm")

// StoreConfig is given to [Dir.OpenStore]. All fields except Disk are required.
type StoreConfig struct {
	Disk sysio.Disk
	// Suspend is called when a write has failed or hangs, and after each further attempt that fails. Resume is called when
	// the write has succeeded. In between, the member must not take part in Raft. Calls never overlap, and must not block.
	Suspend func(*WriteFailure)
	Resume  func()
	// Stop is closed when the member stops. A write that has failed is then not repeated any more.
	Stop <-chan struct{}
	// Failed is called with [ErrDamaged] when the log file has disappeared or is damaged. The process must then end.
	Failed func(error)
	// Wrote is called after each write, for metrics.
	Wrote func(kind string, took time.Duration)
	// SnapshotBytes replaces minLogBytes, unless it is 0.
	SnapshotBytes int64
}

// Store holds everything that Raft keeps on disk: log, term, vote and snapshots.
type Store struct {
	raft.LogStore
	raft.StableStore
	Snapshots raft.SnapshotStore

	dir       string
	db        *database // nil in a storeWithoutLog
	files     *snapshotFiles
	growth    appendNotifier
	compactor *logCompactor
	failed    func(error)
}

// OpenStore opens the log and the snapshots. It creates them if this peer is about to become a member for the first
// time. It must be called only once. [Dir.Close] also closes the store.
func (d *Dir) OpenStore(cfg StoreConfig) (*Store, error) {
	if err := d.CheckPath(); err != nil {
		return nil, err
	}
	if err := d.removeUnfinished(); err != nil {
		return nil, err
	}
	if err := compactLog(filepath.Join(d.path, logFile), d.log); err != nil {
		return nil, err
	}
	s, err := openStore(d.path, d.log)
	if err != nil {
		return nil, err
	}
	d.changing.Lock()
	d.store = s
	d.changing.Unlock()
	snapshot, err := s.usableSnapshot()
	if err != nil {
		return nil, err
	}
	if err := s.checkLog(snapshot); err != nil {
		return nil, err
	}
	applied, _ := d.Applied() // a damaged file proves nothing
	if err := s.checkAge(snapshot, max(d.Identity().Since, applied.Index)); err != nil {
		return nil, err
	}
	s.db.onDamage = cfg.Failed
	if d.Identity().Format == 0 {
		if err := d.ChangeIdentity(func(id *Identity) { id.Format = Format }); err != nil {
			d.log.Warn("failed to record the data format version; will retry at the next start", "error", err)
		}
	}
	guarded := &retryingStore{turn: make(chan struct{}, 1), logAndStable: s.db, cfg: cfg, dir: d.path, reopen: func() error { return s.db.reopen(cfg.Stop) }}
	s.LogStore = &logCache{LogStore: &headerOnlyLog{LogStore: guarded, large: make(map[uint64]raft.Log)}}
	s.StableStore, s.failed = &orderedVote{StableStore: guarded}, cfg.Failed
	s.compactor = newLogCompactor(s.LogStore, s.Snapshots, cmp.Or(cfg.SnapshotBytes, minLogBytes))
	return s, nil
}

// openStore opens the log and the snapshots. The returned Store neither watches nor repeats a write, and it
// accepts damaged entries. [Dir.OpenStore] changes this for running members.
func openStore(dir string, log hclog.Logger) (*Store, error) {
	snapshots := &snapshotFiles{dir: dir, log: log.Named("snapshot")}
	if err := checkNewestSnapshot(snapshots); err != nil {
		return nil, err
	}
	db, err := openDatabase(dir)
	if err != nil {
		return nil, err
	}
	snapshots.checkPath = db.checkPath
	entries := salvagedLog{db, snapshots}
	s := &Store{LogStore: &logCache{LogStore: entries}, StableStore: db, Snapshots: gaplessSnapshots{snapshots, entries}, dir: dir, db: db, files: snapshots}
	if err := s.matchSnapshot(); err != nil {
		return nil, errors.Join(fmt.Errorf("compare the Raft log with the newest snapshot: %w", err), db.Close())
	}
	return s, nil
}

func (s *Store) usableSnapshot() (*raft.SnapshotMeta, error) {
	return usableSnapshot(s.files, salvagedLog{s.db, s.files})
}

// Term returns the newest Raft term that this member knows; 0 if this member has stored no term yet.
func (s *Store) Term() (uint64, error) {
	term, err := getUint64(s, currentTerm)
	if err != nil {
		return 0, fmt.Errorf("read the Raft term: %w", err)
	}
	return term, nil
}

// Begin writes the first log entries of a new cluster. It must be called before Raft starts. If this peer joins an
// existing cluster, the list of entries is empty, and Begin does nothing. A write that fails is not repeated.
func (s *Store) Begin(first []*raft.Log) error {
	if len(first) == 0 {
		return nil
	}
	if err := s.db.SetUint64(currentTerm, first[0].Term); err != nil {
		return err
	}
	return s.db.StoreLogs(first)
}

// Contents describes what the log and the newest snapshot of a stopped member contain.
type Contents struct {
	LastTerm, LastIndex uint64             // term and index of the newest log entry; 0 if there is none
	Members             raft.Configuration // newest Raft configuration, even if it was never committed
}

// Read returns what the store contains, and calls visit for each log entry after the newest
// snapshot that is intact.
func (s *Store) Read(visit func(*raft.Log)) (Contents, error) {
	var c Contents
	newest, err := usableSnapshot(s.files, s.LogStore)
	if err != nil {
		return c, err
	}
	if newest != nil {
		c = Contents{LastTerm: newest.Term, LastIndex: newest.Index, Members: newest.Configuration}
	}
	last, err := s.LastIndex()
	if err != nil {
		return c, fmt.Errorf("read the Raft log: %w", err)
	}
	for index := c.LastIndex + 1; index <= last; index++ {
		var entry raft.Log
		if err := s.GetLog(index, &entry); err != nil {
			return c, fmt.Errorf("read log entry %d: %w", index, err)
		}
		c.LastTerm, c.LastIndex = entry.Term, entry.Index
		if entry.Type == raft.LogConfiguration {
			c.Members = raft.DecodeConfiguration(entry.Data)
		}
		visit(&entry)
	}
	return c, nil
}
