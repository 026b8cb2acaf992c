// Package reply tells a client why its request is not executed: it is invalid, it is too late, or the cluster has failed.
package reply
