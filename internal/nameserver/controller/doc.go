// Package controller implements the RocketMQ 5 controller inside the name server. It elects the master of each broker
// group, and replaces a master that has failed.
//
// Every peer serves requests from brokers and admin tools ([Handlers]), and tracks the heartbeats that it receives
// ([Heartbeats]). The Raft leader scans for groups whose master has failed, collects broker status from the voters, and
// elects a successor ([Elector]). It also completes switchovers, or "moves": planned changes in which the old master
// steps down first. decide.go chooses the winner. Package fsm/masters holds the replicated record of each group, and
// validates changes to it.
//
// # Broker liveness
//
// A broker is alive as long as any peer receives its heartbeats, from any address. It is considered dead:
//
//   - as soon as the connection of its latest heartbeat closes, which also happens when its process is killed
//     ([Heartbeats.Disconnected] has the exceptions);
//   - half a second after it unregisters from the name server, because it accepts messages until then;
//   - otherwise, when its heartbeat timeout expires. The broker chooses that timeout, usually ten seconds.
//
// If most brokers of a cluster fall silent at once, the cause is probably a network failure, so the leader delays
// removing them from the routes. Elections need no such delay, because an unreachable broker is never elected.
package controller
