// Package access is the access control of the client port: it decides who may send which request.
//
// A [Policy] grants roles to callers. A caller is known by its address, its listener, its certificate and the key with
// which it signs. The [Guard] of a peer checks each request before its handler runs, and remembers whom it has seen.
// [Review] and [Suggest] work on what the guards of all peers have seen. docs/access.md is the manual.
//
// A policy [File] can also contain address views. This package reads and writes them, and fsm/views applies them.
package access
