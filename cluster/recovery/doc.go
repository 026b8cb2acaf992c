// Package recovery forms a new cluster from the data directory of one stopped member, after a cluster has lost its majority.
//
// [SurveyDir] shows what a directory contains, and [Recover] rewrites it. Neither talks to another peer.
package recovery
