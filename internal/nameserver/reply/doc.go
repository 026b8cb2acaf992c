// Package reply builds the responses that all handlers share, above all the errors for a request that is invalid, too
// late, or failed in the cluster.
package reply
