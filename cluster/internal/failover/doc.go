// Package failover replaces a leader that has crashed, is slow or is unreachable, and transfers the leadership on
// request. Raft elects a new leader only after a timeout without heartbeats; this package covers the cases in which
// that is too slow or never happens:
//
//   - [Transfer] hands over the leadership on request, and frees a leader that a failed transfer has left stuck.
//   - [CrashDetector] starts an election as soon as the leader's process has ended, or a majority finds it silent.
//   - [Progress] replaces a leader that sends heartbeats, but commits much more slowly than another voter could, or
//     that the others cannot connect to.
//   - [Timeouts] lengthens Raft's timeouts, so that voters with slow disks can complete an election.
package failover
