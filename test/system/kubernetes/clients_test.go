//go:build long

package kubernetes

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const (
	topic     = "orders"
	newTopics = 3000             // a client looks up at most four in a second, so these last for more than 12 minutes
	maxGap    = 30 * time.Second // longest time without a route; clients refresh their routes this often

	peers         = "namesrv-0:9876;namesrv-1:9876;namesrv-2:9876"
	addressServer = "http://namesrv-admin:9874/rocketmq/nsaddr"
	outsidePort   = 30876 // node port of the listener "outside"
	brokerPort    = 30911 // node port of the broker

	// brokerHost is the address of the broker's service. The outside client has no route to it, so it needs the view.
	brokerHost = "10.96.0.50"
)

// TestClientsKeepTheirRoutes promises that clients inside and outside Kubernetes can send and get routes while an
// upgrade restarts all peers, and while two of three peers are down, even if the clients start during that time.
func TestClientsKeepTheirRoutes(t *testing.T) {
	l := startLab(t)
	l.installChart()
	l.startBroker()
	probes := l.startProbes()

	begin := time.Now()
	l.upgrade()
	if inARow := check(t, "helm upgrade", probes, begin); inARow > 1 {
		t.Errorf("helm upgrade: %d look-ups have failed in a row", inARow)
	}

	// The Java client tries only one name server for each request. Whenever it needs a new connection, a look-up can
	// therefore fail for each peer that is down. After a restart, this can also happen to its first send.
	begin = time.Now()
	l.run("kubectl scale statefulset/namesrv --replicas 1")
	l.run("kubectl wait --for delete --timeout %v pod/namesrv-1 pod/namesrv-2", limit)
	harness.Sleep(t, 2*time.Minute)
	check(t, "two peers down", probes, begin)

	l.stopProbes(probes)
	probes = l.startProbes()
	begin = time.Now()
	harness.Sleep(t, 15*time.Second)
	check(t, "two peers down, clients restarted", probes, begin)
	if pods := l.peerPods(); len(pods) != 1 {
		t.Errorf("%d peers run, want 1", len(pods))
	}
}

func (l *lab) installChart() {
	l.t.Helper()
	secret, err := harness.NewSecret(harness.Binary(l.t), l.t.TempDir())
	if err != nil {
		l.t.Fatal(err)
	}
	l.run("kubectl create secret generic namesrv-peer --from-file %s", secret)
	l.run("helm install namesrv ../../../deploy/helm --wait --set outside.enabled=true,outside.skipAccessCheck=true "+
		"--set outside.type=NodePort,outside.nodePort=%d", outsidePort)
}

// startBroker starts a broker in a pod, and gives it an address in the view "outside".
func (l *lab) startBroker() {
	l.t.Helper()
	topics := []string{topic}
	for i := range newTopics {
		topics = append(topics, fmt.Sprint(topic, "-", i))
	}
	b, err := rocketmq.StartBroker(l.t.Context(), rocketmq.BrokerConfig{
		Name: "broker-a", NameServers: strings.Split(peers, ";"), Topics: topics, Host: brokerHost,
		Properties: []string{"autoCreateTopicEnable=false"}, // otherwise, a producer without a route can use that of the default topic
		Dir:        l.folder(), Through: l.startPod("broker"),
	})
	if err != nil {
		l.t.Fatal(err)
	}
	l.t.Cleanup(b.Kill)
	_, port, _ := net.SplitHostPort(b.Addr) // the address always has a port
	l.create(fmt.Sprintf(`{apiVersion: v1, kind: Service, metadata: {name: broker},
 spec: {type: NodePort, clusterIP: %s, selector: {app: broker}, ports: [{port: %s, nodePort: %d}]}}`, brokerHost, port, brokerPort))
	l.run("kubectl exec namesrv-0 -- namesrv view set outside %s %s:%d", b.Addr, nodeHost, brokerPort)
}

// upgrade gives the peers an image with another tag, and waits until all of them have restarted.
func (l *lab) upgrade() {
	l.t.Helper()
	l.must("load", "namesrv:next", harness.Binary(l.t))
	before := l.peerPods()
	l.run("helm upgrade namesrv ../../../deploy/helm --reuse-values --set image.tag=next")
	l.run("kubectl rollout status statefulset/namesrv")
	after := l.peerPods()
	if len(after) != 3 || slices.ContainsFunc(after, func(id string) bool { return slices.Contains(before, id) }) {
		l.t.Fatalf("the upgrade has not replaced all pods: %q before, %q after", before, after)
	}
}

// peerPods returns the unique IDs of the peers' pods.
func (l *lab) peerPods() []string {
	l.t.Helper()
	return strings.Fields(l.run("kubectl get pods -l app.kubernetes.io/name=namesrv -o jsonpath={.items[*].metadata.uid}"))
}
