// Package advice turns errors of package cluster and of the data directory into advice for the operator.
//
// Most of those errors only state what happened, and this package adds the flags and commands that help. It is not the
// only place that names them: some errors, response remarks and log lines in access, cluster, format1, fsm, nameserver,
// remoting and internal include their own advice, as do the fixes in findings. When you rename a flag or command,
// search the whole module.
package advice
