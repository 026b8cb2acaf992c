//go:build long

package access

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestBrokersCheckKeys promises that "namesrv topic restore" and the notice 905 work with brokers that check keys and
// rights, as docs/access.md sets them up. Without a key or a right, the doctor must name the broker.
func TestBrokersCheckKeys(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedJava(t, rocketmq.Default)
	keys := keysFile(t)
	key := newKey(t, keys, "peers")
	notify := harness.WriteFile(t, "namesrv.properties", "notifyMinBrokerIdChanged=true\n")
	unsigned := harness.StartNode(t, "unsigned", "-c", notify)
	signed := harness.StartNode(t, "signed", "-c", notify, "--access-keys-file", keys, "--broker-access-key", key.Name)
	for _, n := range []*harness.Node{unsigned, signed} {
		comeAndGo(t, n, "broker-a", "orders") // the real broker-a does not have this topic, so it counts as lost
	}
	config := func(name string, id int) rocketmq.BrokerConfig {
		return rocketmq.BrokerConfig{Name: name, ID: id, Dir: t.TempDir(), NameServers: []string{unsigned.Client, signed.Client}, CheckKeys: true,
			Properties: checksRights()}
	}
	slave := config("broker-b", 1)
	slave.Properties = append(slave.Properties, "brokerRole=SLAVE")
	brokers := harness.StartBrokers(t, config("broker-a", 0), slave)
	checkRefused := func(n *harness.Node, fix string) {
		t.Helper()
		harness.FailingCommand(t, n, 1, []string{"failed to create topic"}, "topic", "restore", "broker-a")
		awaitOutput(t, n, []string{"Broker broker-a at " + brokers[0].Addr + " refuses", fix}, "doctor")
		comeAndGo(t, n, "broker-b")
		awaitOutput(t, n, []string{"Broker broker-b at " + brokers[1].Addr + " refuses"}, "doctor")
	}
	checkRefused(unsigned, "--broker-access-key NAME")
	checkRefused(signed, "create ACL user peers")
	atAllBrokers(t, signed, "createUser", "-u", key.Name, "-p", key.Secret)
	checkRefused(signed, "give the user peers permission for request")
	allowPeers(t, signed, "Cluster:DefaultCluster", "Get,Update")
	allowPeers(t, signed, "Topic:*", "Create,Get")

	harness.CheckWords(t, command(t, signed, "topic", "restore", "broker-a"), "created 1 topic")
	checkRightsForPositions(t, signed)
	awaitRoute(t, &harness.Cluster{Nodes: []*harness.Node{signed}}, "orders", brokers[0].Addr)
	comeAndGo(t, signed, "broker-b")
	harness.Eventually(t, 15*time.Second, "the slave has the notice, and the doctor is content", func() error {
		log, _ := os.ReadFile(filepath.Join(slave.Dir, "logs", "rocketmqlogs", "broker.log"))
		_, found, _ := harness.Command(t, signed, "doctor")
		return errors.Join(harness.Contains(log, "min broker id changed"), harness.Lacks([]byte(found), "refuses"))
	})
}

// checkRightsForPositions requires a warning while the peers may only create topics, and none with the manual's rights.
func checkRightsForPositions(t *testing.T, n *harness.Node) {
	t.Helper()
	restore := func(group string) string {
		code, stdout, stderr := harness.Command(t, n, "topic", "restore", "broker-a", "--group", "orders@"+group)
		if code != 0 {
			t.Fatalf("exit code %d: %s", code, stderr)
		}
		return stdout + stderr
	}
	harness.CheckWords(t, restore("billing"), "can skip new messages", "denies request")
	allowPeers(t, n, "Topic:*,Group:*", "Create,Get,List,Update")
	for _, group := range []string{"billing", "audit"} { // the second also asks for the consumers of the first
		if out := restore(group); !strings.Contains(out, "1 consumer group: "+group) || strings.Contains(out, "denies") {
			t.Errorf("with the manual's rights: %s", out)
		}
	}
}

// TestMoveMasterThatChecksRights promises that the manual's permission is enough to move the master of brokers that
// check permissions. Since 5.5.1, they also check the peers' queries.
func TestMoveMasterThatChecksRights(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedJava(t, rocketmq.Default)
	keys := keysFile(t)
	key := newKey(t, keys, "peers")
	n := harness.StartNode(t, "n1", "-c", harness.WriteFile(t, "namesrv.properties", "enableControllerInNamesrv=true\n"),
		"--access-keys-file", keys, "--broker-access-key", key.Name)
	config := rocketmq.BrokerConfig{
		Name: "broker-a", NameServers: []string{n.Client}, CheckKeys: true,
		Properties: append(checksRights(), "enableControllerMode=true", "controllerAddr="+n.Client),
	}
	harness.StartBroker(t, config)
	harness.StartBroker(t, config)
	atAllBrokers(t, n, "createUser", "-u", key.Name, "-p", key.Secret)
	allowPeers(t, n, "Cluster:DefaultCluster", "Get,Update")
	harness.Eventually(t, 2*time.Minute, "a planned move", func() error {
		if code, _, stderr := harness.Command(t, n, "controller", "elect", "broker-a", "2"); code != 0 || stderr != "" {
			return fmt.Errorf("exit code %d: %s", code, stderr)
		}
		return nil
	})
}

func checksRights() []string {
	const provider = "org.apache.rocketmq.auth.authorization.provider.LocalAuthorizationMetadataProvider"
	return []string{"authorizationEnabled=true", "authorizationMetadataProvider=" + provider}
}

func allowPeers(t *testing.T, n *harness.Node, resource, actions string) {
	t.Helper()
	atAllBrokers(t, n, "createAcl", "-s", "User:peers", "-r", resource, "-a", actions, "-d", "Allow", "-i", "127.0.0.0/8")
}

// comeAndGo registers a simulated master and unregisters it. The slaves of its group get the notice 905.
func comeAndGo(t *testing.T, n *harness.Node, group string, topics ...string) {
	t.Helper()
	port, err := net.Listen("tcp", localhost+":0") // slaves connect to their master
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { port.Close() })
	master := rocketmq.Registration{Cluster: "DefaultCluster", Broker: group, Addr: port.Addr().String(), Topics: append(topics, group, "TBW102")}
	request := master.Frame()
	request.Fields["haServerAddr"] = master.Addr
	conn := harness.Dial(t, n.Client)
	harness.MustCall(t, conn, request)
	harness.MustCall(t, conn, master.Unregister())
}

// atAllBrokers runs a command of mqadmin as a super user.
func atAllBrokers(t *testing.T, n *harness.Node, args ...string) {
	t.Helper()
	out, err := rocketmq.MQAdminWithKey(harness.Context(t, 3*time.Minute), rocketmq.Default, rocketmq.BrokerKey, append(args, "-n", n.Client, "-c", "DefaultCluster")...)
	if err != nil || strings.Count(out, "success") != 2 {
		t.Fatalf("mqadmin %s: %v\n%s", args[0], err, out)
	}
}
