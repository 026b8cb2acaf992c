package protocol

// RemarkIsolated begins the remark of a successful response from an isolated peer. Clients of other releases rely on it.
const RemarkIsolated = "this peer is alone"
