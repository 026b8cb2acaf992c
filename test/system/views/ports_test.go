//go:build system || long

package views

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestListenerAtDifferentPorts promises that the address list and the controller name each peer with its own port of a
// listener, and send nobody to a peer that lacks it.
func TestListenerAtDifferentPorts(t *testing.T) {
	harness.Parallel(t)
	c := harness.PrepareCluster(t, "-c", harness.WriteFile(t, "namesrv.properties", "enableControllerInNamesrv=true\n"))
	outside := []string{freeAddr(t, "127.0.0.1"), freeAddr(t, "127.0.0.1")}
	for i, addr := range outside {
		c.Nodes[i].AddFlags("--listen", "outside="+addr)
	}
	harness.StartAll(t, c)
	for _, n := range c.Nodes {
		awaitList(t, n, "outside", outside)
		awaitList(t, n, "nsaddr", c.Clients())
	}

	harness.MakeLeader(t, c, c.Nodes[1])
	awaitController(t, outside[0], outside[1])
	awaitController(t, c.Nodes[0].Client, c.Nodes[1].Client)
	harness.MakeLeader(t, c, c.Nodes[2])
	awaitController(t, outside[0], outside[0])
}

// awaitList waits until a list of the address server contains exactly the wanted addresses.
func awaitList(t *testing.T, n *harness.Node, name string, want []string) {
	t.Helper()
	harness.Eventually(t, limit, "the list "+name+" at "+n.ID, func() error {
		response, err := http.Get("http://" + n.Admin + "/rocketmq/" + name)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		text, err := io.ReadAll(response.Body)
		if got := slices.Sorted(strings.SplitSeq(string(text), ";")); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
			return fmt.Errorf("got %v, want %v", got, want)
		}
		return err
	})
}

// awaitController waits until a caller at an address is told to send its requests for the controller to want.
func awaitController(t *testing.T, at, want string) {
	t.Helper()
	harness.Eventually(t, limit, "the controller's address at "+at, func() error {
		if got := harness.Query(t, at, &rocketmq.Frame{Code: rocketmq.CodeControllerMetadata}).Fields["controllerLeaderAddress"]; got != want {
			return fmt.Errorf("got %q, want %q", got, want)
		}
		return nil
	})
}
