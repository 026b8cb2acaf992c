package harness

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"namesrv/admin/api"
	"namesrv/admin/client"
)

// adminTimeout is the time limit for one request to the HTTP port of a server.
const adminTimeout = 5 * time.Second

// Names of metrics for [Node.Metric].
const (
	MetricLogIndex     = "namesrv_raft_last_log_index"
	MetricAppliedIndex = "namesrv_raft_applied_index"
	MetricTerm         = "namesrv_raft_term"
)

// AdminClient returns a client for the HTTP port of the server.
func (n *Node) AdminClient() (*client.Client, error) {
	return client.New(client.Config{URL: "http://" + n.Admin, Token: n.token})
}

// Members asks the server for the members of its cluster.
func (n *Node) Members(ctx context.Context) ([]api.Member, error) {
	ctx, cancel := context.WithTimeout(ctx, adminTimeout)
	defer cancel()
	client, err := n.AdminClient()
	if err != nil {
		return nil, err
	}
	return client.Members(ctx)
}

// Ready asks a server whether it is ready for clients. If it is not, the returned error contains the reasons.
func (n *Node) Ready(ctx context.Context) error {
	_, err := n.get(ctx, "/readyz")
	return err
}

// Scrape returns the text of /metrics.
func (n *Node) Scrape(ctx context.Context) ([]byte, error) { return n.get(ctx, "/metrics") }

// Metric returns the value of a gauge or counter without labels.
func (n *Node) Metric(ctx context.Context, name string) (float64, error) {
	body, err := n.Scrape(ctx)
	if err != nil {
		return 0, err
	}
	lines := bufio.NewScanner(bytes.NewReader(body))
	for lines.Scan() {
		if value, ok := strings.CutPrefix(lines.Text(), name+" "); ok {
			return strconv.ParseFloat(strings.TrimSpace(value), 64)
		}
	}
	return 0, fmt.Errorf("%s has no metric %s", n.ID, name)
}

// Metric returns the value of a server's metric like [Node.Metric], and fails the test if it cannot be read.
func Metric(t *testing.T, n *Node, name string) float64 {
	t.Helper()
	value, err := n.Metric(t.Context(), name)
	if err != nil {
		t.Fatal(err)
	}
	return value
}

func (n *Node) get(ctx context.Context, path string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, adminTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+n.Admin+path, nil)
	if err != nil {
		return nil, err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("GET %s at %s: %s: %s", path, n.ID, resp.Status, bytes.TrimSpace(body))
	}
	return body, nil
}
