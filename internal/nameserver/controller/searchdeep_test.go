//go:build (system || long) && !race

package controller

import "testing"

// TestDeepSearch is part of the stage "large".
func TestDeepSearch(t *testing.T) { search(t, allKinds(5)...) }
