// Package controller is the controller of RocketMQ 5 inside the name server. It decides which broker of a group is
// master, and replaces a master that is gone.
//
// Every peer answers the requests of brokers and tools ([Handlers]), and records which brokers send heartbeats to it
// ([Heartbeats]). The leader looks for groups whose master is gone, asks all peers which brokers are alive, and elects
// one of them ([Elector]). It also finishes planned changes, in which the old master steps down first. The rules of
// elections and the replicated records are in package fsm/masters.
//
// # Who counts as alive
//
// A broker is alive while it sends heartbeats to any peer, from any address. It counts as dead:
//
//   - immediately if it closes the connection of its latest heartbeat, because this also happens when its process is killed,
//   - half a second after it has unregistered at the name server, because it accepts messages until then,
//   - otherwise when no heartbeat has arrived for the timeout that the broker has chosen, usually ten seconds.
//
// If most brokers of a cluster are silent at the same time, the network has probably failed. The leader then waits longer
// before it removes them from the routes. Elections need no such delay, because a broker that cannot be reached never
// becomes master.
package controller
