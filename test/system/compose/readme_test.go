//go:build long

package compose

import (
	"encoding/json"
	"regexp"
	"slices"
	"testing"
	"time"

	"namesrv/test/system/harness"
)

// composeFunction makes "docker compose" run the installed version of Compose, without a terminal.
const composeFunction = `docker() {
  if [[ $1 != compose ]]; then command docker "$@"; return; fi
  shift
  if [[ $1 == exec ]]; then set -- exec -T "${@:2}"; fi
  command $COMPOSE_COMMAND "$@"
}
`

const printBrokersPeers = `docker compose exec broker sh -c 'echo "[$NAMESRV_ADDR]"'`

// demo holds the blocks of the Compose example in README.md.
type demo struct{ start, startBroker, listBrokers, restartBroker, rejoin string }

func readDemo(t *testing.T) demo {
	t.Helper()
	blocks := harness.PageBlocks(t, "../README.md", "shell") // TestReadme in test/system/operations runs the others
	if len(blocks) != 5 {
		t.Fatalf("README.md has %d Compose blocks, want 5", len(blocks))
	}
	return demo{blocks[0].Text, blocks[1].Text, blocks[2].Text, blocks[3].Text, blocks[4].Text}
}

// shell runs commands from the manual, and logs and returns their output.
func shell(t *testing.T, commands string) string {
	t.Helper()
	out := run(t, "bash", "-euc", composeFunction+commands)
	t.Logf("$ %s\n%s", commands, out)
	return out
}

// TestReadmeCluster pastes the Compose example in README.md without pauses. It must print no error and no empty table,
// and leave a cluster in which doctor finds nothing, and exactly one problem once a peer has stopped.
func TestReadmeCluster(t *testing.T) {
	newProject(t)
	run(t, "docker", "rmi", "-f", "namesrv:local", "namesrv:local-secret") // Compose tries to pull only missing images
	demo := readDemo(t)
	out := shell(t, demo.start+demo.startBroker+demo.listBrokers+demo.restartBroker+demo.rejoin)
	if lines := regexp.MustCompile(`(?im)^namesrv: .*|.*\b(error|denied|failed)\b.*`).FindAllString(out, -1); lines != nil {
		t.Errorf("the example prints errors: %q", lines)
	}
	harness.CheckWords(t, out, "ns1:9875", "ns2:9875", "ns3:9875", "leader", "broker-a", "ns3 is a voter")
	harness.CheckWords(t, shell(t, printBrokersPeers), "[ns1:9876;ns2:9876;ns3:9876]")

	awaitRoute(t, publishedPeers(), "TBW102", "broker-a")
	watchFindings(t, []string{"ns1", "ns2", "ns3"})
	compose(t, "stop", "ns3")
	watchFindings(t, []string{"ns1", "ns2"}, "member-down")
}

// watchFindings requires that doctor reports exactly the given rules at each peer for two minutes, which is longer than
// any rule waits before it reports a problem.
func watchFindings(t *testing.T, peers []string, want ...string) {
	t.Helper()
	poll := time.Tick(10 * time.Second)
	for begin := time.Now(); time.Since(begin) < 2*time.Minute; {
		<-poll
		for _, peer := range peers {
			out := run(t, "bash", "-c", composeFunction+"docker compose exec "+peer+" namesrv doctor -o json 2>/dev/null || true")
			var findings []struct{ Rule string }
			if err := json.Unmarshal([]byte(out), &findings); err != nil {
				t.Fatalf("doctor at %s: %v\n%s", peer, err, out)
			}
			var got []string
			for _, finding := range findings {
				got = append(got, finding.Rule)
			}
			if !slices.Equal(got, want) {
				t.Fatalf("after %v, doctor at %s reports %v, want %v:\n%s", harness.Since(begin), peer, got, want, out)
			}
		}
	}
	shell(t, "docker compose exec ns1 namesrv doctor || true") // for the log
}
