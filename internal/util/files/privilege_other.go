//go:build !linux

package files

// canActFor returns true, because only Linux limits root with capabilities and user namespaces.
func canActFor(int, string) bool { return true }
