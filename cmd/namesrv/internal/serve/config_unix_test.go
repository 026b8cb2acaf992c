//go:build unix

package serve

import (
	"bufio"
	"io"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/cluster/disk"
	"namesrv/server/config"
)

// TestHungDiskIsNamedWithAnEditedJoin uses a named pipe, which blocks whoever opens it, like a file on a hung disk.
func TestHungDiskIsNamedWithAnEditedJoin(t *testing.T) {
	logged, log := io.Pipe()
	defer time.AfterFunc(time.Minute, func() { log.Close() }).Stop()
	cfg := &config.Config{NodeID: "n1", DataDir: t.TempDir(), BootstrapExpect: 3,
		Logger: hclog.New(&hclog.LoggerOptions{Output: log})}
	identity := disk.IdentityPath(cfg.DataDir)
	if err := syscall.Mkfifo(identity, 0o600); err != nil {
		t.Fatal(err)
	}
	done := make(chan error)
	go func() { done <- validate(cfg, time.Millisecond) }()

	line, err := bufio.NewReader(logged).ReadString('\n')
	if err != nil || !strings.Contains(line, cfg.DataDir) {
		t.Fatalf("the log has %q (%v)", line, err)
	}
	if err := os.WriteFile(identity, nil, 0o600); err != nil { // ends the hang
		t.Fatal(err)
	}
	if <-done == nil {
		t.Error("a new peer may start without --join")
	}
}
