// Package masters contains the controller's record of a broker group, and the rules for changing it: who belongs to the
// group, who is in sync, and who may become master. A controller of RocketMQ 5 has the same task.
//
// A [Record] is the replicated record of one broker group. It is immutable: a [Change] returns a new Record, or a [Refusal].
// Like all replicated tables, the records depend only on the Raft log. The log cannot tell whether a broker is alive,
// so a peer decides this. It proposes an [Elect] with the epochs of the record that it has seen. If the epochs have
// changed in the meantime, the Elect is refused.
//
// A master that is alive is changed in two steps. A [Plan] stores a [Switchover], the leader tells the old master to step down,
// and an Elect ends the switchover, with the old master if the other lacks messages. Any later leader finds the switchover, and
// finishes it.
//
// # Invariants
//
//   - The two epochs of a group never decrease, even if its record is deleted and created again. Brokers ignore a
//     master whose epoch is not greater than the last one.
//   - The master epoch increases only when a broker becomes master that was none, which includes a master that has
//     restarted. Otherwise, slaves could not find the epoch in the log of their master, and would stop copying.
//   - Only a broker in the in-sync set (RocketMQ's sync state set) becomes master, unless that set is empty, the master
//     has restarted, or enableElectUncleanMaster is set.
package masters
