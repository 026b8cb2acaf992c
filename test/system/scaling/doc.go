// Package scaling tests "namesrv broker add" and "namesrv broker retire" with real brokers. The long tier does so under
// traffic, for several kinds of fleet, and with 10,000 topics.
package scaling
