package api

// KV is one entry of the KV configuration: a key with its value.
type KV struct {
	Namespace string `json:"namespace"`
	Key       string `json:"key"`
	Value     string `json:"value"`
}

// PutBody is the body of a request that stores a KV value. The field is a pointer to distinguish a missing value from
// an empty one.
type PutBody struct {
	Value *string `json:"value"`
}

// CountBody is the response to a request that affects several topics of a broker. It contains their number.
type CountBody struct {
	Count int `json:"count"`
}

// PolicyBody is the body of a request that applies a policy.
type PolicyBody struct {
	Policy string `json:"policy"`
	Force  bool   `json:"force"`
}

// AppliedPolicy is the result of applying a policy.
type AppliedPolicy struct {
	Warnings []string `json:"warnings"`
}

// TransferBody is the body of a request for a leadership transfer. It contains the ID of the next leader, or "" for the
// voter with the longest log.
type TransferBody struct {
	To string `json:"to"`
}
