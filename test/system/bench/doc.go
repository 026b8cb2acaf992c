// Command bench compares the speed and memory of this name server with those of the Apache name server. It measures route
// queries, key-value reads and writes, registrations, the memory for many brokers and topics, and the time from the start
// to the first response. It also measures the leader and a follower of a cluster of three peers. For comparison, it measures
// a server that only returns its input, because no name server can be faster on the same machine.
//
// The command warms each server until its cost has stopped falling (warm.go). It then measures one after the other, and repeats this several times. The output shows medians. To compare two
// servers, it divides measurements that were made shortly after each other, and shows the median of these ratios. The
// speed of a machine changes, so only compare figures of the same execution of the command. The command never fails because
// of a slow server.
//
// With --only fleet, the command instead simulates large fleets of brokers and clients, see scenarios.go, and divides
// medians. Closed connections and failed requests are figures in its tables. It fails only if it cannot make a measurement.
//
// The workloads idle-cluster, failover and cold-start are scenarios too, see idle.go, writepause.go and coldstart.go.
// So is controller, which plays broker groups in controller mode, see controller.go.
// The irregular fleets of irregular.go are measured in chores.go, deaths.go and diagnosis.go.
// With --only replicas, it measures the response times in a cluster with distant read replicas, see replicas.go.
// With --only churn, it shows memory and disk space while brokers, topics and clients come and go, see churn.go.
package main
