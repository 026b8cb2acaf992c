package api

// MaxKVBatch is the largest number of entries in a [KVBatch].
const MaxKVBatch = 128

// KVBatch is the body of a request about several KV entries.
type KVBatch struct {
	Entries []KV `json:"entries"`
}

// KVBatchResult has the outcome of each write of a [KVBatch], in the same order.
type KVBatchResult struct {
	Errors []*Error `json:"errors"` // nil for an entry that was stored
}
