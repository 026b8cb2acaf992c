// Package backend implements the interfaces of packages httpapi and web with the components of a running peer.
//
// It copies values into the types of admin/api, so that the JSON output stays the same when other packages change.
package backend
