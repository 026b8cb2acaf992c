// Package fsm holds the tables that all peers replicate, and the commands that change
// them: topics, brokers, broker addresses, KV entries and the settings of the whole
// cluster.
//
// The package is a pure function of the Raft log. It has no clock, no goroutine, no I/O,
// no random choice and no log line. The same commands at the same log indexes lead to the
// same tables on every peer.
//
// # Concurrency
//
// A [State] and everything that it refers to never changes. Any number of goroutines can
// read it without locks, and none may write to it. [FSM.State] can be
// called from any goroutine. Only one goroutine at a time may call [FSM.Apply] or
// [FSM.RestoreSnapshot]. Raft does so.
//
// # Invariants
//
//   - Every address in a [BrokerGroup] has exactly one registration ([RegisteredBroker]) with the same
//     broker name and id, and every registration has its address in a broker group. Therefore
//     both are always removed together.
//   - Every broker group has an address. A cluster exists while a broker group belongs to it.
//   - Every queue entry and every static mapping belongs to a broker group that exists.
//
// DESIGN.md describes the rules, the stored formats and the reasons behind both.
package fsm

// "go generate" needs protoc-gen-go and protoc 27 or later. Debian has only older versions of protoc, so download it from
// https://github.com/protocolbuffers/protobuf/releases. This command installs protoc-gen-go:
// go install google.golang.org/protobuf/cmd/protoc-gen-go@v1.36.12
//
//go:generate protoc --go_out=. --go_opt=paths=source_relative fsmpb/fsm.proto
