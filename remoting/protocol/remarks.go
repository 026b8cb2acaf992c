package protocol

// RemarkAlone begins the remark of a successful response from an isolated peer. Clients of other releases rely on it.
const RemarkAlone = "this peer is alone"
