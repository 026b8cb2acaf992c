package harness

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// Cluster is a group of servers that form one cluster when they first start.
type Cluster struct {
	Nodes []*Node
}

// NewCluster prepares a cluster with the given number of servers. Their IDs are n1, n2, and so on. It does not start
// them.
func NewCluster(binary, dir string, size int, flags ...string) (*Cluster, error) {
	c := &Cluster{}
	var peers []string
	for i := range size {
		n, err := NewNode(binary, "n"+strconv.Itoa(i+1), dir)
		if err != nil {
			return nil, err
		}
		c.Nodes = append(c.Nodes, n)
		peers = append(peers, n.Peer)
	}
	for _, n := range c.Nodes {
		n.AddFlags("--bootstrap-expect", strconv.Itoa(size), "--join", strings.Join(peers, ","))
		n.AddFlags(flags...)
	}
	return c, nil
}

// Start starts all servers of the cluster at the same time and waits until they are ready for clients.
func (c *Cluster) Start(ctx context.Context) error {
	for _, n := range c.Nodes {
		if err := n.Launch(); err != nil {
			return err
		}
	}
	for _, n := range c.Nodes {
		if err := n.AwaitStart(ctx); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	return c.AwaitReady(ctx)
}

// AwaitReady waits until all servers of the cluster report that they are ready for clients.
func (c *Cluster) AwaitReady(ctx context.Context) error {
	for _, n := range c.Nodes {
		if err := Poll(ctx, func() error { return n.Ready(ctx) }); err != nil {
			return fmt.Errorf("%s is not ready: %w", n.ID, err)
		}
	}
	return nil
}

// Clients returns the addresses at which the servers of the cluster accept connections from brokers and clients. It
// leaves out the given servers.
func (c *Cluster) Clients(except ...*Node) (addrs []string) {
	for _, n := range c.Nodes {
		if !slices.Contains(except, n) {
			addrs = append(addrs, n.Client)
		}
	}
	return addrs
}

// Kill ends all servers of the cluster with SIGKILL.
func (c *Cluster) Kill() { killAll(c.Nodes) }

// killAll kills several servers at almost the same time, so that none can react to the end of another.
func killAll(nodes []*Node) {
	for _, n := range nodes {
		if n.proc != nil {
			_ = n.proc.Signal(syscall.SIGKILL) // ignore errors, because n.Kill below sends the signal again
		}
	}
	for _, n := range nodes {
		n.Kill()
	}
}

// Stop ends all servers of the cluster with SIGTERM, one after the other.
func (c *Cluster) Stop() {
	for _, n := range c.Nodes {
		n.Stop()
	}
}

// SameTables waits until the peers have compared the checksums of their tables, including all entries that are applied
// now. It returns the log index of this comparison, and an error if any comparison has ever found a difference.
func (c *Cluster) SameTables(ctx context.Context) (index float64, err error) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	applied, err := c.Nodes[0].Metric(ctx, MetricAppliedIndex)
	if err != nil {
		return 0, err
	}
	for _, n := range c.Nodes {
		err := Poll(ctx, func() (err error) {
			if index, err = n.Metric(ctx, "namesrv_tables_compared_index"); err != nil || index < applied {
				return errors.Join(err, fmt.Errorf("compared up to entry %.0f of %.0f", index, applied))
			}
			if missing, err := n.Metric(ctx, "namesrv_tables_not_compared"); err != nil || missing > 0 {
				return errors.Join(err, fmt.Errorf("%.0f peers were not compared", missing))
			}
			return nil
		})
		if err != nil {
			return index, fmt.Errorf("checksums at %s: %w", n.ID, err)
		}
		if log, err := os.ReadFile(n.LogFile()); err != nil || bytes.Contains(log, []byte("different tables")) {
			return index, errors.Join(err, fmt.Errorf("%s has reported different tables", n.ID))
		}
	}
	return index, nil
}
