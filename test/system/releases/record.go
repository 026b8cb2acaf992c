package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"namesrv/test/system/harness"
)

// recording describes one of the clusters that are recorded for each release.
type recording struct {
	name     string
	peers    int
	snapshot bool
}

var recordings = []recording{{"one-log", 1, false}, {"one-snapshot", 1, true}, {"three-log", 3, false}, {"three-snapshot", 3, true}}

// restoredFrom is the name of the recording whose backup is restored.
const restoredFrom = "one-snapshot"

// record writes all files of a release to the new folder out. After an error, it leaves no such folder.
func record(ctx context.Context, commit, out string) error {
	if _, err := os.Stat(out); err == nil {
		return fmt.Errorf("%s exists: this release is already recorded", out)
	}
	binary, err := harness.BuildRelease(commit)
	if err != nil {
		return err
	}
	work, err := os.MkdirTemp("", "namesrv-record-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	files := filepath.Join(work, "files")
	if err := os.Mkdir(files, 0o755); err != nil {
		return err
	}
	for _, r := range recordings {
		if err := r.record(ctx, binary, filepath.Join(work, r.name), filepath.Join(files, r.name)); err != nil {
			return fmt.Errorf("%s: %w", r.name, err)
		}
	}
	if err := recordRestore(ctx, binary, filepath.Join(work, "restored"), files); err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	return os.CopyFS(out, os.DirFS(files))
}

// record runs the cluster in the folder dir, and writes the files whose paths begin with prefix.
func (r recording) record(ctx context.Context, binary, dir, prefix string) error {
	c, err := newRecordedCluster(binary, dir, r.peers)
	if err != nil {
		return err
	}
	s := newScenario(ctx, c.Nodes[0])
	defer s.close() // only after the peers are killed, or they would remove the brokers
	defer c.Kill()
	if err := c.Start(ctx); err != nil {
		return err
	}
	s.awaitOwnLevel()
	s.begin()
	if r.peers > 1 {
		s.changeMembers(c, binary, dir)
		s.handOverJournal(c)
		s.missMember(c)
	}
	if r.snapshot {
		s.play("early")
		s.forceSnapshots(c)
	}
	s.play("late")
	if s.err != nil {
		return s.err
	}
	var shown []string
	for _, n := range c.Nodes { // a peer answers only when it has caught up, so all directories get the whole log
		if shown, err = showAll(ctx, n); err != nil {
			return err
		}
	}
	backup, err := call(ctx, c.Nodes[0], http.MethodGet, "/v1/snapshot", nil)
	if err != nil {
		return err
	}
	c.Kill()
	return errors.Join(writeLines(prefix+".txt.gz", shown), writeGzip(prefix+".backup.gz", backup), pack(prefix+".tgz.gz", dir, c))
}

// newRecordedCluster prepares a cluster whose peer addresses have an IP address that no test uses. Peers that open the
// recorded directories try these addresses first, and must not reach the servers of other tests there.
func newRecordedCluster(binary, dir string, size int) (*harness.Cluster, error) {
	c := &harness.Cluster{}
	var peers []string
	for i := range size {
		n, err := newRecordedNode(binary, "n"+strconv.Itoa(i+1), dir)
		if err != nil {
			return nil, err
		}
		c.Nodes, peers = append(c.Nodes, n), append(peers, n.Peer)
	}
	if size > 1 {
		for _, n := range c.Nodes {
			n.AddFlags("--bootstrap-expect", strconv.Itoa(size), "--join", strings.Join(peers, ","))
		}
	}
	return c, nil
}

func newRecordedNode(binary, id, dir string) (*harness.Node, error) {
	n, err := harness.NewNode(binary, id, dir)
	if err == nil {
		n.Peer = strings.Replace(n.Peer, "127.0.0.1", peerHost, 1)
	}
	return n, err
}

// recordRestore restores a recorded backup at a new server, and records the tables of this server.
func recordRestore(ctx context.Context, binary, dir, files string) error {
	n, err := harness.NewNode(binary, "n1", dir)
	if err != nil {
		return err
	}
	defer n.Kill()
	if err := n.Start(ctx); err != nil {
		return err
	}
	shown, err := restore(ctx, n, filepath.Join(files, restoredFrom+".backup.gz"))
	if err != nil {
		return err
	}
	return writeLines(filepath.Join(files, "restored.txt.gz"), shown)
}

// restore restores a compressed backup at a server, and returns the tables that the server then shows.
func restore(ctx context.Context, n *harness.Node, path string) ([]string, error) {
	backup, err := readGzip(path)
	if err != nil {
		return nil, err
	}
	if _, err := call(ctx, n, http.MethodPut, "/v1/snapshot?force=true", backup); err != nil {
		return nil, err
	}
	return showTables(ctx, n)
}

func writeLines(path string, lines []string) error {
	return writeGzip(path, []byte(strings.Join(lines, "\n")+"\n"))
}
