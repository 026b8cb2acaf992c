// Command chaos causes random faults in a cluster of three voters and two read replicas, while clients write and read
// at all of them. Then it checks all responses that the clients got. The schedule of the faults depends only on a random
// seed. If a check fails, the command prints the seed and the schedule, so that the same faults can be repeated.
//
// The faults are SIGKILL, SIGTERM, pauses (SIGSTOP) and steps of the wall clock. As root on Linux, the command also
// cuts links between peers, in one or both directions, and fills and freezes their disks. A fault affects the leader, a
// follower, a replica, or several. The command also transfers the leadership to dead and paused peers, and pauses peers
// during the transfer of a snapshot. The seed decides which peers have the WAN profile.
//
// Once per minute, the majority is lost for 9 to 15 s. Brokers start, move and die all the time. With every third seed, the
// peers run with --on-no-leader refuse.
//
// The command checks that
//   - all reads and writes of each key and of each broker are linearizable (checked with the module porcupine). A write
//     whose error message says "nothing was changed" must have had no effect. Without --on-no-leader refuse, a remark
//     can say that the peer was isolated. Such a read may be stale, and such a registration may take effect later or never.
//   - the routes are those of the live brokers: at the end, and at peers that have been isolated for long.
//   - all peers have all acknowledged writes at the end.
//   - all peers answer requests for brokers, topics and routes with the same bytes at the end.
//   - the tables of all peers have the same checksum, during the faults and at the end.
//   - every list of brokers contains all brokers that renew their registrations.
//   - the voters are still voters at the end, and the replicas are still replicas.
//   - no peer exits by itself.
package main
