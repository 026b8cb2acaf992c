// Package reload lets a running server read its keys and certificates again, without depending on their disk.
package reload
