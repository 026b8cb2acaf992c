//go:build !linux

package disk

// dropCachedPages does nothing, because only Linux has a call for it.
func dropCachedPages(string) error { return nil }
