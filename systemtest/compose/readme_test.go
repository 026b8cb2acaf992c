//go:build long

package compose

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/systemtest/harness"
)

// composeBlock matches the Compose commands in README.md. TestReadme in systemtest/operations runs the other blocks.
var composeBlock = regexp.MustCompile("(?ms)^```shell\n(.*?)^```$")

// composeFunction makes "docker compose" run the installed version of Compose, without a terminal.
const composeFunction = `docker() {
  if [[ $1 != compose ]]; then command docker "$@"; return; fi
  shift
  if [[ $1 == exec ]]; then set -- exec -T "${@:2}"; fi
  command $COMPOSE_COMMAND "$@"
}
`

// TestReadmeCluster runs the Compose example in README.md with a real broker.
func TestReadmeCluster(t *testing.T) {
	if os.Getenv("COMPOSE_COMMAND") == "" {
		t.Fatal("run this test with scripts/compose-broker-test")
	}
	harness.NeedJava(t, rocketmq.V550)
	buildBrokerImage(t)
	compose(t, "--profile", "broker", "down", "-v", "-t", "1")
	defer compose(t, "--profile", "broker", "--profile", "four", "down", "-v", "-t", "1")

	readme, err := os.ReadFile(filepath.Join("..", "..", "README.md"))
	if err != nil {
		t.Fatal(err)
	}
	blocks := composeBlock.FindAllStringSubmatch(string(readme), -1)
	if len(blocks) != 5 {
		t.Fatalf("README.md has %d Compose blocks, want 5", len(blocks))
	}
	start, startBroker, listBrokers, join, remove := blocks[0][1], blocks[1][1], blocks[2][1], blocks[3][1], blocks[4][1]
	shell := func(commands string) string { return run(t, "bash", "-euc", composeFunction+commands) }
	const listMembers = "docker compose exec ns2 namesrv cluster members"

	harness.CheckWords(t, shell(start), "ns1", "ns2", "ns3", "leader")
	shell(startBroker)
	if got := shell("docker compose exec broker sh -c 'echo \"[$NAMESRV_ADDR]\"'"); !strings.Contains(got, "[ns1:9876]") {
		t.Errorf("the broker registers with %s, want only ns1", got)
	}
	harness.Eventually(t, 3*time.Minute, "the broker on ns3", func() error {
		return harness.Contains([]byte(shell(listBrokers)), "broker-a")
	})
	shell(join)
	harness.CheckWords(t, shell(listMembers), "ns4:9875")
	shell(remove)
	if members := shell(listMembers); strings.Contains(members, "ns4") {
		t.Errorf("ns4 is still a member:\n%s", members)
	}
	t.Run("the broker's only peer stops", testOnlyPeerStops)
}
