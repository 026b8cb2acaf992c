//go:build system || long

package replicas

import (
	"testing"

	"namesrv/test/system/harness"
)

// startDistant starts three voters and two distant replicas.
func startDistant(t *testing.T) *Distant {
	t.Helper()
	d, err := NewDistant(harness.Binary(t), t.TempDir(), 2)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(d.Close)
	harness.CleanUp(t, d.All().Nodes...)
	if err := Start(t.Context(), d.Voters.Nodes, d.Replicas); err != nil {
		t.Fatal(err)
	}
	return d
}

func awaitRoles(t *testing.T, voters, replicas []*harness.Node) {
	t.Helper()
	if err := AwaitRoles(t.Context(), voters, replicas); err != nil {
		t.Fatal(err)
	}
}
