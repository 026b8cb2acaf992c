// Package presence keeps the registered brokers in step with those that are really there. Each peer records the connections of
// brokers and asks those that are overdue, and the leader removes those that are gone and tells their groups.
package presence
