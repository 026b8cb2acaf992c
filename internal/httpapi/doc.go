// Package httpapi is the HTTP port of a peer: the JSON API for administrators, health checks, metrics, and the list of
// name server addresses for brokers and clients. The JSON types are in admin/api, and the client is in admin/client.
//
// The handlers call the components of a running [Peer], and so does the web UI, which this package mounts. They never
// retry a write: if a response is lost, the caller must read the value to find out what happened.
//
// docs/reference/http-api.md lists the routes and the kinds of errors. A test fails if a route is missing there.
//
// # Access
//
// If a token is configured, /v1 requires the header "Authorization: Bearer TOKEN". Otherwise all paths accept only requests
// to a loopback name of this machine. In both cases /v1 refuses requests that a browser sends for pages of other sites.
// Health checks, metrics and the address list under /rocketmq never require the token. They contain no names of topics,
// keys or brokers.
//
// # Concurrency
//
// The handler may be used from any goroutine.
package httpapi
