//go:build long

package compose

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestRejoin removes and rejoins each peer in turn while a producer keeps sending. No container may restart by itself,
// no volume may be deleted, and no send may fail.
func TestRejoin(t *testing.T) {
	newProject(t)
	compose(t, "--profile", "broker", "up", "-d")
	ledger := startLedger(t)
	const listVolumes = `docker volume inspect -f '{{.Name}} {{.CreatedAt}}' "$COMPOSE_PROJECT_NAME"_{ns1,ns2,ns3,secret}`
	volumes := shell(t, listVolumes)

	peers := []string{"ns1", "ns2", "ns3"}
	for i, peer := range peers {
		member := peers[(i+1)%len(peers)]
		// The broker may not have reconnected to the other peers yet, so the removal can need confirmation.
		if out := shell(t, "docker compose exec "+member+" namesrv cluster remove --yes "+peer); strings.Contains(out, "still running") {
			t.Errorf("remove mistakes the waiting %s for the removed member", peer)
		}
		checkVoters(t, member, slices.Concat(peers[:i], peers[i+1:])...)
		awaitSends(t, ledger)
		if peer == "ns1" {
			checkNoRestarts(t) // "down" resets the count
			shell(t, "docker compose --profile broker down ns1; docker compose --profile broker up -d")
		}
		shell(t, "docker compose exec "+member+" namesrv cluster join "+peer)
		checkVoters(t, peer, peers...)
		if err := checkRouteCode(t, publishedPeers(), topic, rocketmq.Success); err != nil {
			t.Fatal(err)
		}
		awaitSends(t, ledger)
	}

	checkNoRestarts(t)
	if got := shell(t, listVolumes); got != volumes {
		t.Errorf("the volumes have changed from\n%sto\n%s", volumes, got)
	}
}

// TestGuide runs the commands in docs/compose.md that add, retire and recover peers.
func TestGuide(t *testing.T) {
	newProject(t)
	compose(t, "up", "-d", "--wait")
	blocks := harness.PageBlocks(t, "compose.md#Add and remove a peer", "shell")
	for range 2 { // the second time, ns4 starts with the volume of a removed peer
		shell(t, blocks[0].Text)
		checkVoters(t, "ns4", "ns1", "ns2", "ns3", "ns4")
		shell(t, blocks[1].Text)
		checkVoters(t, "ns1", "ns1", "ns2", "ns3")
	}

	shell(t, "docker compose exec ns1 namesrv kv put guide key survives")
	compose(t, "kill", "ns2", "ns3")
	t.Setenv("TMPDIR", t.TempDir()) // for the copy of the data
	shell(t, harness.PageBlocks(t, "compose.md#Recover from one volume", "shell")[0].Text)
	checkVoters(t, "ns3", "ns1", "ns2", "ns3")
	harness.CheckWords(t, shell(t, "docker compose exec ns3 namesrv kv get guide key"), "survives")
}

// startLedger starts a Java producer and consumer on the host.
func startLedger(t *testing.T) *rocketmq.Ledger {
	t.Helper()
	peers, ctx := publishedPeers(), harness.Context(t, 10*time.Minute)
	awaitRoute(t, peers, "TBW102", "broker-a")
	if err := rocketmq.CreateTopic(ctx, os.Getenv("BROKER_PORT"), topic); err != nil {
		t.Fatal(err)
	}
	awaitRoute(t, peers, topic, "broker-a")
	ledger, err := rocketmq.StartLedger(ctx, t.TempDir(), strings.Join(peers, ";"), topic, "billing")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(ledger.Kill)
	return ledger
}

// awaitSends waits for 500 more messages, and requires that no send has failed. They take at least 10 s, so the test
// spans several of the producer's route refreshes.
func awaitSends(t *testing.T, ledger *rocketmq.Ledger) {
	t.Helper()
	want := ledger.Balance().Sent["broker-a"] + 500
	harness.Eventually(t, 3*time.Minute, "more messages", func() error {
		balance := ledger.Balance()
		if len(balance.Failed) > 0 {
			t.Fatalf("%d sends failed, starting with: %s", len(balance.Failed), balance.Failed[0])
		}
		if sent := balance.Sent["broker-a"]; sent < want {
			return fmt.Errorf("%d sent, want %d", sent, want)
		}
		return nil
	})
	t.Logf("%d messages sent, and none failed", want)
}

func checkNoRestarts(t *testing.T) {
	t.Helper()
	out := shell(t, "docker inspect -f '{{.Name}} {{.State.Status}} restarts={{.RestartCount}}' "+
		"$(docker compose ps -aq ns1 ns2 ns3 broker)")
	if strings.Count(out, "running restarts=0\n") != 4 {
		t.Fatal("a container has stopped or restarted")
	}
}

// checkVoters requires that a peer lists exactly the given members, and that all of them vote.
func checkVoters(t *testing.T, peer string, want ...string) {
	t.Helper()
	type member struct {
		ID    string
		Voter bool
	}
	var members []member
	out := compose(t, "exec", "-T", peer, "namesrv", "cluster", "members", "-o", "json")
	if err := json.Unmarshal([]byte(out), &members); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if !slices.EqualFunc(members, want, func(m member, id string) bool { return m.Voter && m.ID == id }) {
		t.Fatalf("%s lists the members %+v, want the voters %v", peer, members, want)
	}
}
