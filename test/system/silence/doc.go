// Package silence tests what happens to a broker that stops registering while its connections stay open, because its
// process hangs or its network is cut off. The peers must remove such a broker early, and must keep all others. It also tests
// brokers that never register again after a restart of all peers.
//
// The default test pauses a peer, and uses simulated brokers and a small value of askSilentBrokerAfterMillis. The tests with the
// build tag "long" use real brokers, real producers and the default settings. Package simulator has the other cases.
package silence
