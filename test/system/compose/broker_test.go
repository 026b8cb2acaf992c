//go:build long

package compose

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const topic = "compose-orders"

// TestBrokerProfile promises that the unchanged docker-compose.yml with the profile "broker" serves clients on the host
// and clients in the network of the containers, and that a broker on the host can register through the published ports.
func TestBrokerProfile(t *testing.T) {
	newProject(t)
	peers, published := publishedPeers(), os.Getenv("BROKER_PORT")
	compose(t, "--profile", "broker", "up", "-d")
	awaitRoute(t, peers, "TBW102", "broker-a")
	if err := rocketmq.CreateTopic(harness.Context(t, time.Minute), published, topic); err != nil {
		t.Fatal(err)
	}
	awaitRoute(t, peers, topic, "broker-a")

	t.Run("client on the host", func(t *testing.T) {
		exchange(t, peers, topic)
		// On Linux, the host can also reach the address of the container. Only the route shows which one clients use.
		for _, peer := range peers {
			if err := harness.Contains(harness.Query(t, peer, rocketmq.RouteOf(topic)).Body, `"`+published+`"`); err != nil {
				t.Errorf("route at %s: %v", peer, err)
			}
		}
	})
	t.Run("client in a container", func(t *testing.T) {
		// The published address is a loopback address, at which this new container would find no broker.
		sources, err := filepath.Abs(filepath.Join("..", "..", "..", "internal", "testutil", "rocketmq", "testdata"))
		if err != nil {
			t.Fatal(err)
		}
		out := compose(t, "run", "--rm", "--no-deps", "-T", "-v", sources+":/sources:ro", "broker",
			"java", "-XX:TieredStopAtLevel=1", "-cp", "/rocketmq/lib/*", "/sources/Messages.java", "ns1:9876;ns2:9876;ns3:9876", topic, "inside", "50")
		harness.CheckWords(t, out, "all consumed")
	})
	t.Run("broker on the host", func(t *testing.T) {
		const own = "host-orders"
		b := harness.StartBrokers(t, rocketmq.BrokerConfig{Name: "on-host", Cluster: "host", NameServers: peers, Topics: []string{own}})[0]
		awaitRoute(t, peers, own, b.Addr)
		exchange(t, peers, own)
	})
	t.Run("suggested policy survives new containers", func(t *testing.T) {
		const namesrv, later = "docker compose exec ns1 namesrv ", "after-recreating"
		shell(t, namesrv+"access suggest --mode enforce | tee /dev/stderr | "+namesrv+"access apply -")
		compose(t, "--profile", "broker", "down", "-t", "5")
		compose(t, "--profile", "four", "up", "-d") // ns4 takes the broker's former address
		compose(t, "--profile", "broker", "up", "-d")
		defer compose(t, "--profile", "four", "rm", "-sf", "ns4")
		harness.Eventually(t, 3*time.Minute, "a topic on the new broker", func() error {
			return rocketmq.CreateTopic(harness.Context(t, time.Minute), published, later)
		})
		awaitRoute(t, peers, later, "broker-a")
	})
}

// newProject builds the broker's image, and deletes the containers and volumes of the previous test. Those of the last
// test remain, so that the script can print their logs.
func newProject(t *testing.T) {
	t.Helper()
	if os.Getenv("COMPOSE_COMMAND") == "" {
		t.Fatal("run this test with test/shell/compose-broker-test")
	}
	harness.NeedJava(t, rocketmq.Default)
	buildBrokerImage(t)
	compose(t, "--profile", "broker", "--profile", "four", "down", "-v", "-t", "1")
}

// publishedPeers returns the addresses at which the host reaches ns1, ns2 and ns3.
func publishedPeers() []string {
	return []string{os.Getenv("NS1_PORT"), os.Getenv("NS2_PORT"), os.Getenv("NS3_PORT")}
}

// buildBrokerImage adds the jar files of RocketMQ to the image with the JDK.
func buildBrokerImage(t *testing.T) {
	t.Helper()
	jars, err := rocketmq.Artifacts(t.Context(), rocketmq.Default)
	if err != nil {
		t.Fatal(err)
	}
	file := harness.WriteFile(t, "Dockerfile", "FROM "+os.Getenv("JAVA_IMAGE")+"\nCOPY *.jar /rocketmq/lib/\n")
	run(t, "docker", "build", "-q", "-t", os.Getenv("ROCKETMQ_IMAGE"), "-f", file, jars)
}

// awaitRoute waits until the route of a topic at each peer contains the given name or address of a broker.
func awaitRoute(t *testing.T, peers []string, topic, broker string) {
	t.Helper()
	for _, peer := range peers {
		harness.Eventually(t, 3*time.Minute, "route of "+topic+" at "+peer, func() error {
			response, err := harness.Try(t, peer, rocketmq.RouteOf(topic))
			if err != nil {
				return err
			}
			return harness.Contains(response.Body, `"`+broker+`"`)
		})
	}
}

// exchange sends and consumes messages with the Java client on the host.
func exchange(t *testing.T, peers []string, topic string) {
	t.Helper()
	out, err := rocketmq.MessagesInJava(harness.Context(t, 4*time.Minute), rocketmq.Exchange{NameServers: peers, Topic: topic, Name: topic, Count: 50})
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	harness.CheckWords(t, out, "all consumed")
}

func compose(t *testing.T, args ...string) string {
	t.Helper()
	return run(t, slices.Concat(strings.Fields(os.Getenv("COMPOSE_COMMAND")), args)...)
}

// run runs a command in the root of the repository, and returns its output.
func run(t *testing.T, command ...string) string {
	t.Helper()
	cmd := exec.CommandContext(harness.Context(t, 5*time.Minute), command[0], command[1:]...)
	cmd.Dir = filepath.Join("..", "..", "..")
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", strings.Join(command, " "), err, out)
	}
	return string(out)
}
