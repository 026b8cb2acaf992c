package operations

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"namesrv/internal/rocketmq"
	"namesrv/systemtest/harness"
)

// plainBlock matches a code block without a language, as in README.md.
var plainBlock = regexp.MustCompile("(?ms)^```\n(.*?)^```$")

// startReadmeServer runs the first code block of README.md as a background job, and waits until the name server has
// started. The block uses "go run", which starts the server as a child process. "set -m" gives the job its own process
// group, so that stopReadmeServer can send SIGINT to both processes, like Ctrl+C.
const startReadmeServer = `
set -m
{ %BLOCK% } >"$HOME/server.log" 2>&1 &
server=$!
trap 'kill -INT -- -$server 2>/dev/null || true; scripts/cluster down' EXIT
until grep "boot success" "$HOME/server.log"; do kill -0 $server; sleep 0.1; done
`

// stopReadmeServer checks that scripts/cluster refuses to start while the single server of README.md runs. Then it
// stops this server like Ctrl+C, so that a cluster can use its ports.
const stopReadmeServer = `
! scripts/cluster up
namesrv broker list | grep broker-a
kill -INT -- -$server
wait $server || true
`

// compileTime is the time limit for commands that compile the program while other tests keep the machine busy.
const compileTime = 10 * time.Minute

// TestReadme promises that a user can run all commands in README.md in one shell, one after the other. It also promises
// that a broker can register at the first server.
func TestReadme(t *testing.T) {
	harness.Parallel(t)
	root, err := filepath.Abs(filepath.Join("..", ".."))
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(root, "README.md"))
	if err != nil {
		t.Fatal(err)
	}
	var script strings.Builder
	for i, found := range plainBlock.FindAllStringSubmatch(string(text), -1) {
		switch block := found[1]; {
		case strings.HasPrefix(block, " "): // skip this block, because it is a diagram
		case block == "scripts/test\n": // skip this command, because scripts/test runs this test
		case strings.HasPrefix(block, "go run"):
			script.WriteString(strings.ReplaceAll(startReadmeServer, "%BLOCK%", block))
		case strings.HasPrefix(block, "scripts/cluster up"):
			script.WriteString(stopReadmeServer + block)
		default:
			script.WriteString(block)
		}
		if i == 3 { // this code block has installed the command namesrv
			script.WriteString("until namesrv broker list | grep broker-a; do sleep 0.1; done\n")
		}
	}
	host := harness.StartHosts(t, "machine")["machine"]
	commands := host.Start(t, root, script.String(), "NAMESRV_CLUSTER_DIR="+t.TempDir(), "GOCACHE="+goEnv(t, "GOCACHE"), "GOMODCACHE="+goEnv(t, "GOMODCACHE"))
	registerAt(t, host.Address+":9876")
	code, err := commands.ExitCode(harness.Context(t, compileTime))
	if err != nil || code != 0 {
		t.Fatal(errors.Join(err, errors.New("a command of README.md failed")))
	}
	harness.CheckWords(t, commands.Stdout(), "healthy: machine leads", "broker-a", "127.0.0.1:9876;127.0.0.1:9886;127.0.0.1:9896", "healthy: n")
	harness.CheckWords(t, commands.Stderr(), "port 9876 is in use, so nothing was started")
}

// registerAt registers a broker as soon as the name server runs. The connection stays open until the end of the test, because
// a broker that disconnects is removed.
func registerAt(t *testing.T, nameServer string) {
	t.Helper()
	registration := rocketmq.Registration{Cluster: "DefaultCluster", Broker: "broker-a", Addr: "10.0.0.1:10911", Topics: []string{"Orders", "Payments"}}
	harness.Eventually(t, compileTime, "the registration of a broker", func() error {
		conn, err := rocketmq.Dial(t.Context(), nameServer)
		if err != nil {
			return err
		}
		if err := rocketmq.ErrorOf(conn.Call(t.Context(), registration.Frame())); err != nil {
			conn.Close()
			return err
		}
		t.Cleanup(conn.Close)
		return nil
	})
}

func goEnv(t *testing.T, name string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "go", "env", name).Output()
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(out))
}
