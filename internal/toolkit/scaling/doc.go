// Package scaling adds a broker to a RocketMQ cluster, and checks whether one can be retired. It runs in the CLI, and
// sends requests to the brokers with the operator's key.
//
// It stores nothing. Each run compares what the brokers have with what they should have, so it can be interrupted and
// repeated. docs/reference/scaling.md describes the steps and their limits.
package scaling
