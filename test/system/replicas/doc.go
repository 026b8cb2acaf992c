// Package replicas tests read replicas: members that get the log, but never vote. In these tests, the replicas are far
// away from the voters. The packages bench and chaos use its functions to start such clusters.
//
// The replicas of a broker group in controller mode are something else, see harness.StartReplicas.
package replicas
