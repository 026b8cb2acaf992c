// Package answer builds the answers that all handlers share, and decides whether a request is admitted: error answers, time
// limits and the checks of names.
package answer
