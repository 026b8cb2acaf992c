// Package verdict is the summary of "namesrv status": whether the cluster works, and to which topics producers cannot
// send.
//
// The web pages and the commands both use it, so that they never disagree. Its functions only read their arguments.
package verdict
