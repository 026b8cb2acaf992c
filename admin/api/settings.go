package api

// Setting is the name and value of one setting of a peer, as the HTTP API and the commands show it.
type Setting struct {
	Name     string `json:"name"`
	Value    string `json:"value"`         // value that is in use now
	Next     string `json:"after_restart"` // value after the next start of the peer; usually equal to Value
	Shared   bool   `json:"shared"`        // the setting has the same value at all peers
	NoEffect bool   `json:"no_effect"`     // only the Apache name server uses the setting
	Note     string `json:"note"`          // why a change will not be in use after the next start; usually ""
}
