// Package fleet is the one model of what clients can do with the brokers in a version of the tables. Commands, pages,
// findings and metrics only put its answers into words.
//
// A peer gets its models from a [Keeper], which judges a topic again only if it or one of its groups has changed.
//
// The package has no clock, I/O or wording. It therefore cannot know that a broker hangs; findings may make an answer
// worse for such reasons, but never better.
package fleet
