// Package api defines what the HTTP API of a peer and its client exchange: JSON types, errors, headers and size limits.
// The server uses these types too. docs/reference/http-api.md lists the routes.
//
// The names of JSON fields and the kinds of errors are promised to users: add new ones, but do not rename or remove any.
package api
