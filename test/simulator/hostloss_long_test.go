//go:build long

package simulator

import "testing"

func TestManyHostLosses(t *testing.T) {
	for _, voters := range []int{3, 5} {
		loseHosts(t, voters, "leader", 100)
		loseHosts(t, voters, "follower", 100)
	}
}
