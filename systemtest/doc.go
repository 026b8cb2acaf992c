// Package systemtest checks that all tests named in CASES.md exist. The folders below it contain the system tests,
// which start the built binary and send requests to it. All but e2e need the build tag "system" or "long".
//
//   - e2e: a short lifecycle of a cluster, which needs only Go
//   - faults: what brokers and clients notice when peers, links, disks or clocks fail
//   - power: what survives a power failure; only with the build tag "long"
//   - hosts: broken DNS, a wrong MTU, network shares, and the files of Apache servers
//   - hostile: what attackers, broken clients and huge requests cannot do
//   - operations: how operators start, configure, grow, upgrade, monitor and restore a cluster
//   - manual: the commands of the pages in docs work as they are written
//   - clients: real brokers, clients and tools of Apache RocketMQ
//   - access: real brokers, clients and tools under an access policy
//   - replicas: read replicas, which are far away from the voters and never vote
//   - views: clients outside the network of the brokers get addresses that they can reach
//   - conformance: compares the answers of this name server with those of the Apache name server
//   - releases: the data of earlier releases still opens, and their clusters can be upgraded peer by peer
//   - interfaces: the commands, flags, HTTP routes, JSON fields and metrics of earlier releases still exist
//   - chaos: random faults; the reads and writes of the clients must still be linearizable
//   - bench: measures speed and memory, also those of the Apache name server
//   - harness, goclient: functions for writing these tests. Read the documentation of harness before you write a test.
package systemtest
