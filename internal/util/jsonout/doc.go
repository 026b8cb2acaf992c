// Package jsonout encodes the JSON that the HTTP API and the CLI show to users.
package jsonout
