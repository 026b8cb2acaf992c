//go:build system || long

package operations

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestStatus promises that GET /v1/status at each peer shows the number of all brokers, and the number of brokers that
// are connected to this peer.
func TestStatus(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	for i := range 2 { // both brokers connect only to the first peer
		r := rocketmq.Registration{Cluster: "c", Broker: fmt.Sprint("b", i), Addr: fmt.Sprintf("239.1.1.%d:10911", i), Topics: []string{"t1", "t2"}}
		harness.MustCall(t, harness.Dial(t, c.Nodes[0].Client), r.Frame())
	}
	type status struct {
		Formed      bool `json:"formed"`
		Ready       bool `json:"ready"`
		Topics      int  `json:"topics"`
		Brokers     int  `json:"broker_addresses"`
		Sessions    int  `json:"broker_sessions"`
		Connections int  `json:"connections"`
	}
	for i, n := range c.Nodes {
		want := status{Formed: true, Ready: true, Topics: 2, Brokers: 2}
		if i == 0 {
			want.Sessions, want.Connections = 2, 2
		}
		harness.Eventually(t, 10*time.Second, "the status of "+n.ID, func() error {
			resp, err := http.Get("http://" + n.Admin + "/v1/status")
			if err != nil {
				return err
			}
			defer resp.Body.Close()
			var got status
			if err := json.NewDecoder(resp.Body).Decode(&got); err != nil {
				return err
			}
			if got != want {
				return fmt.Errorf("got %+v, want %+v", got, want)
			}
			return nil
		})
	}
}
