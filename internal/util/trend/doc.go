// Package trend keeps a few measurements of one peer for the last hour, for the charts of the web UI. It reads counters
// that exist anyway, so a request costs nothing more. The samples are in an array of fixed size, and are lost at a
// restart.
package trend
