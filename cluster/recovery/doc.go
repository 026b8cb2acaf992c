// Package recovery implements "namesrv recover": it forms a new cluster from the data directory of one stopped member,
// after the quorum is lost.
//
// [SurveyDir] shows what a directory contains, and [Recover] rewrites it. Neither talks to another peer.
package recovery
