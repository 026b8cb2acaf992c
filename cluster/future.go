package cluster

import (
	"reflect"

	"github.com/hashicorp/raft"
)

// failAtShutdown makes a future return raft.ErrRaftShutdown if it is still pending when stopped is closed. Raft never
// completes the futures that are in one of its queues at shutdown, so their goroutines would wait forever.
//
// Raft's futures have a field for this purpose, which Raft itself sets only for snapshots. Their types are not exported,
// so this function needs reflection. Call it before any goroutine waits for the future.
func failAtShutdown[F raft.Future](future F, stopped chan struct{}) F {
	// The only future that is not a pointer is Raft's errorFuture, which never blocks.
	if value := reflect.ValueOf(future); value.Kind() == reflect.Pointer {
		value.Elem().FieldByName("ShutdownCh").Set(reflect.ValueOf(stopped))
	}
	return future
}
