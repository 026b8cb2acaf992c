// Package addresses tests that the name server believes a caller whatever its source address. The cases come from
// everyday set-ups: pods that move, hosts with two network cards, Kubernetes Services, NAT, and an administrator's
// laptop. Each case runs on three peers, without an access policy and under an enforced one.
//
// Simulated brokers connect from chosen addresses in 127.0.0.0/8, which needs Linux. The time limits are generous,
// because a server that distrusts an address is late by 25 s or more. "go test -v" prints the measured times.
package addresses
