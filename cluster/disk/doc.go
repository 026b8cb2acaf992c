// Package disk is the data directory of one peer: its identity, the Raft log and the
// snapshots. It refuses a directory that could harm the cluster, and repeats a write that
// fails until the disk works again.
//
// # Files
//
//	applied        the last applied log entry, up to a second old, see [Dir.SaveApplied]
//	identity.json  names the format, the peer and its cluster, see [Identity]
//	lock           this file is locked while a process uses the directory
//	probe          exists for a moment while a failed disk is tried
//	raft.db        Raft log, term and vote, in a bbolt database
//	removed/       the data of the member that was last removed, see [SetAside]
//	snapshots/     the two newest snapshots, in the format of hashicorp/raft, each with a file meta.crc
//
// raft.db is created when the peer forms or joins a cluster.
//
// # Failures and what prevents them
//
//   - Two processes that use the same directory could vote for two candidates in the same term.
//     Therefore, only one process can lock the directory, and the other one gets [ErrInUse].
//     This package cannot notice a process that uses a copy of the directory. Package transport does.
//   - A member that has lost its log could vote for a leader that lacks acknowledged entries.
//     A peer with an emptied directory therefore gets a new member ID, which has no vote yet.
//     If only raft.db is lost, or older than the other files, [Dir.OpenStore] returns [ErrDamaged].
//   - A volume that is mounted over an open directory must keep its data. Writes by path therefore
//     call [Dir.CheckPath] first, and the peer exits if it fails.
//   - Raft stores a vote in two writes, and a crash in between could elect a leader that lacks acknowledged
//     entries. [Store] reorders the writes.
//   - Raft skips a snapshot that it cannot read. OpenStore fails instead, unless the log can replace it.
//   - A flipped bit could spread to other members, or make bbolt end the process. Entries, terms
//     and snapshots therefore have checksums. OpenStore checks all pages and entries, and each
//     later read checks its entry again. Damage gives [ErrDamaged].
//   - Raft itself continues after a failed write, and a leader whose disk hangs would remain the
//     leader. If a write fails or takes 10 s, [Store] calls [StoreConfig.Suspend], and Raft waits for
//     that write. Every 2 s, Store tries the disk, reads raft.db from it again, and repeats the write.
//   - A start needs no write, so a member also starts with a full or read-only disk.
//   - A growing log would fill the disk. [Store.Run] limits its size in bytes, and OpenStore
//     compacts a large file that is mostly empty.
//   - When a member installs a snapshot from the leader, its own log can contradict the snapshot.
//     The log is then replaced, see [SnapshotEnd]. If the process ends before that, OpenStore
//     replaces the log at the next start.
//   - The files contain all KV values. Only their owner can read them.
//
// # Concurrency
//
// All methods may be called from any goroutine, but OpenStore and Close of a [Dir] must not run
// at the same time.
package disk
