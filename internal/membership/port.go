package membership

// DefaultPeerPort is the port of --peer-listen unless the operator chooses another.
const DefaultPeerPort = 9875
