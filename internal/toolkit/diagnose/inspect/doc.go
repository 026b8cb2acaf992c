// Package inspect answers the diagnostic calls of the HTTP API: status, findings, explanations and previews. It combines
// the tables of a running peer with the doctor's latest check, and changes nothing.
package inspect
