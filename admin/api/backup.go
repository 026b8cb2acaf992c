package api

// Restored describes the result of restoring a backup.
type Restored struct {
	ID            string `json:"id"`              // ID of the restore, see RestoreState
	Addresses     int    `json:"addresses"`       // number of broker addresses that were restored
	RoutesLeftOut bool   `json:"routes_left_out"` // whether the topics in the backup were not restored, because they were too large for one log entry; brokers register them again within 30 s
}

// RestoreState says what became of restores.
type RestoreState struct {
	Restored string `json:"restored"` // ID of the last restore in the history of changes, which all peers share; "" if there is none
	Running  string `json:"running"`  // ID of the newest restore that the asked peer is working on; "" if there is none
	Bytes    uint64 `json:"bytes"`    // bytes of the running restore that have arrived
}
