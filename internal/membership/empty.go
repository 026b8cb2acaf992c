package membership

// StartEmpty tells an operator how to restart a peer without its data, so that it can join a cluster. All such advice
// must use it: without the flag, the peer may create a cluster of its own, which is healthy and cannot be merged.
const StartEmpty = "move its data directory aside, and start it with --bootstrap-expect 0 and its other flags unchanged"
