package harness

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"namesrv/internal/testutil/process"
	"namesrv/internal/testutil/rocketmq"
)

const (
	// startTimeout is how long a server may take from its start until it serves clients. It is long, because a test
	// machine can be busy, and because a server loads all its data first. If the server exits, the test does not wait
	// any longer.
	startTimeout = 2 * time.Minute
	// stopTimeout is how long a server may take to stop after SIGTERM before it is killed.
	stopTimeout = 15 * time.Second
)

// Node is one name server with its ports and its data directory. It can be stopped and started again. Only one
// goroutine at a time may use a Node. As an exception, other goroutines may read its addresses, which never change
// after the first start.
type Node struct {
	ID     string
	Client string // address that brokers and clients use
	Peer   string // address that the other members of the cluster use
	Admin  string // address of the HTTP port
	Dir    string // folder that contains the data directory and the log

	binary string
	token  string   // token of the HTTP port; "" if it needs none
	flags  []string // additional command line flags for the next start
	proc   *process.Process
}

// NewNode chooses free ports for a server and creates a folder for it in dir. It does not start the server.
func NewNode(binary, id, dir string, flags ...string) (*Node, error) {
	n := &Node{ID: id, Dir: filepath.Join(dir, id), binary: binary, flags: flags}
	if err := os.MkdirAll(n.Dir, 0o755); err != nil {
		return nil, err
	}
	for _, addr := range []*string{&n.Client, &n.Peer, &n.Admin} {
		var err error
		if *addr, err = rocketmq.FreeAddr(); err != nil {
			return nil, err
		}
	}
	return n, nil
}

// DataDir returns the path of the server's data directory.
func (n *Node) DataDir() string { return filepath.Join(n.Dir, "data") }

// LogFile returns the path of a file with everything that the server has printed since its first start.
func (n *Node) LogFile() string { return filepath.Join(n.Dir, "namesrv.log") }

// Args returns the command line for the next start of the server, without the path of the program.
func (n *Node) Args() []string {
	return append([]string{
		"server", "--node-id", n.ID, "--data-dir", n.DataDir(), "--listen", n.Client, "--advertise", n.Client,
		"--peer-listen", n.Peer, "--peer-advertise", n.Peer, "--admin-listen", n.Admin,
	}, n.flags...)
}

// AddFlags adds command line flags for the next start of the server. A later flag replaces an earlier one with the same
// name, also --join, of which the server would combine several.
func (n *Node) AddFlags(flags ...string) {
	if at := slices.Index(n.flags, "--join"); at >= 0 && slices.Contains(flags, "--join") {
		n.flags = slices.Concat(n.flags[:at], n.flags[at+2:])
	}
	n.flags = append(n.flags, flags...)
}

// SetBinary changes the program for the next start of the server.
func (n *Node) SetBinary(path string) { n.binary = path }

// Launch starts the process of the server and does not wait until it serves clients.
func (n *Node) Launch() error {
	home := []string{"HOME=" + n.Dir, "USERPROFILE=" + n.Dir}
	proc, err := process.Start(process.Config{Path: n.binary, Args: n.Args(), Env: home, Dir: n.Dir, Log: n.LogFile()})
	if err != nil {
		return err
	}
	n.proc = proc
	return nil
}

// AwaitStart waits until the server prints that it serves clients. The server must print the same line as the Apache
// name server, so that scripts that wait for this line work with both.
func (n *Node) AwaitStart(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	if _, err := n.proc.WaitLine(ctx, "The Name Server boot success. serializeType=JSON, address "+n.Client); err != nil {
		return fmt.Errorf("start of %s: %w", n.ID, err)
	}
	return nil
}

// Start starts the process of the server and waits until it serves clients.
func (n *Node) Start(ctx context.Context) error {
	if err := n.Launch(); err != nil {
		return err
	}
	return n.AwaitStart(ctx)
}

// Process returns the latest process of the server, or nil before the first start.
func (n *Node) Process() *process.Process { return n.proc }

// Kill ends the server with SIGKILL and waits until the process has exited.
func (n *Node) Kill() {
	if n.proc != nil {
		n.proc.Kill()
	}
}

// Stop ends the server with SIGTERM. It returns false if the process did not exit in time and was killed.
func (n *Node) Stop() bool { return n.proc == nil || n.proc.Stop(stopTimeout) }
