package api

// View is an address view: the addresses of the brokers for some clients.
type View struct {
	Name      string            `json:"name"`
	Listener  bool              `json:"listener"`  // whether the peer that answers has a listener with this name
	From      []string          `json:"from"`      // networks whose clients get the view at the default listener
	Addresses map[string]string `json:"addresses"` // the entries: new addresses by registered address or pattern
	Brokers   []ViewedBroker    `json:"brokers"`
}

// ViewedBroker is a broker as the clients of a view see it.
type ViewedBroker struct {
	Name       string `json:"name"`
	ID         int64  `json:"id"`
	Registered string `json:"registered_address"`
	Address    string `json:"address"`
	Source     string `json:"source"` // entry, pattern or declared; registered if the view has no address for the broker
}
