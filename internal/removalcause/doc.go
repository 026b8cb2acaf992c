// Package removalcause defines the causes for which a broker is removed from the routes, and their texts.
//
// The Raft log and the event history store a cause only as text, which package liveness writes and package findings
// parses. Stored texts outlive the release that wrote them, so [Parse] must keep recognizing every released wording.
package removalcause
