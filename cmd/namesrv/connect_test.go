package main

import (
	"os"
	"strings"
	"testing"

	"namesrv/cmd/namesrv/internal/cliutil"
)

// TestTimeoutWarnsOfChanges promises that after a timeout, commands that change something warn that the change was
// possibly made. Commands that only read data print no such warning.
func TestTimeoutWarnsOfChanges(t *testing.T) {
	for command, changes := range map[string]bool{
		"kv get NS k": false, "kv list NS": false, "topic list": false, "topic route T": false, "config get": false,
		"cluster members": false, "cluster health": false, "broker list": false,
		"kv put NS k v": true, "kv delete NS k": true, "topic delete T": true, "config set orderMessageEnable=true": true,
	} {
		t.Run(command, func(t *testing.T) {
			servePeer(t, "").block = true
			got := runProgram(t, append(strings.Fields(command), "--timeout", "50ms")...)
			got.oneLine(t, cliutil.ExitTimeout, "--timeout")
			if strings.Contains(got.stderr, "may still have been applied") != changes {
				t.Error(got.stderr)
			}
		})
	}
}

func TestWrongURLIsNamed(t *testing.T) {
	servePeer(t, "")
	url := strings.TrimSuffix(os.Getenv("NAMESRV_ADMIN"), "/") + "/elsewhere"
	runProgram(t, "cluster", "members", "--admin", url).oneLine(t, cliutil.ExitFailed, url+" returned 404", "is this the HTTP port")
}
