package api

// MaxProfileSeconds is the longest profile that a peer records.
const MaxProfileSeconds = 120
