//go:build system || long

package manual

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// patience is how long a test waits for a state that the servers reach by themselves.
const patience = time.Minute

// page is a page in docs, with simulated hosts for its commands.
type page struct {
	name   string
	hosts  map[string]*harness.Host
	first  string              // host for blocks that name none
	blocks []harness.PageBlock // blocks of commands that the test must run
	unused []harness.PageBlock // blocks of commands that have not run yet
}

// openPage reads a page and creates its hosts. The test fails at its end unless it has run all commands of the page.
func openPage(t *testing.T, name string, hosts ...string) *page {
	t.Helper()
	p := &page{name: name, hosts: harness.StartHosts(t, hosts...), first: hosts[0], blocks: harness.PageBlocks(t, name, "sh")}
	p.unused = slices.Clone(p.blocks)
	t.Cleanup(func() {
		if len(p.unused) > 0 && !t.Failed() && !t.Skipped() {
			t.Errorf("the test has not run these commands of docs/%s: %q", name, p.unused)
		}
	})
	return p
}

// add appends the commands of another page.
func (p *page) add(t *testing.T, name string) {
	more := harness.PageBlocks(t, name, "sh")
	p.blocks, p.unused = append(p.blocks, more...), append(p.unused, more...)
}

// block returns the first block of commands that contains the given text.
func (p *page) block(t *testing.T, containing string) harness.PageBlock {
	t.Helper()
	for _, b := range p.blocks {
		if strings.Contains(b.Text, containing) {
			return b
		}
	}
	t.Fatalf("docs/%s has no command with %q", p.name, containing)
	return harness.PageBlock{}
}

// run runs the first block that contains the given text. It must succeed and print all given words.
func (p *page) run(t *testing.T, containing string, words ...string) string {
	t.Helper()
	out := p.runBlock(t, p.block(t, containing))
	harness.CheckWords(t, out, words...)
	return out
}

// runBlock runs a block on the host that it names. A block that starts a server first stops the one that runs there.
func (p *page) runBlock(t *testing.T, b harness.PageBlock) string {
	t.Helper()
	host := p.hosts[p.first]
	if len(b.Hosts) > 0 {
		host = p.hosts[b.Hosts[0]]
	}
	if host == nil {
		t.Fatalf("docs/%s names the unknown host %s", p.name, b.Hosts[0])
	}
	p.markUsed(b)
	if strings.HasPrefix(b.Text, "namesrv server") {
		host.Serve(t, b.Text)
		return ""
	}
	out := host.Run(t, b.Text)
	t.Logf("on %s:\n%s\n%s", host.Name, b.Text, out)
	return out
}

func (p *page) markUsed(b harness.PageBlock) {
	p.unused = slices.DeleteFunc(p.unused, func(other harness.PageBlock) bool { return other.Text == b.Text })
}

// await repeats a command on the first host until it prints the given text.
func (p *page) await(t *testing.T, command, text string) {
	t.Helper()
	harness.Eventually(t, patience, command, func() error {
		_, out := p.hosts[p.first].Try(t, command)
		return harness.Contains([]byte(out), text)
	})
}

// startCluster forms a cluster on the first host and the given ones. All hosts get its secret as peer.secret.
func (p *page) startCluster(t *testing.T, others ...string) {
	t.Helper()
	first := p.hosts[p.first]
	first.Run(t, "namesrv cluster secret peer.secret")
	for name := range p.hosts {
		if name != p.first {
			first.Run(t, "scp peer.secret "+name+":")
		}
	}
	const server = "namesrv server --peer-listen 0.0.0.0:9875 --peer-secret-file peer.secret --peer-advertise %s:9875"
	first.Serve(t, fmt.Sprintf(server, p.first))
	for _, name := range others {
		p.hosts[name].Serve(t, fmt.Sprintf(server, name)+" --bootstrap-expect 0")
		first.Run(t, fmt.Sprintf("namesrv cluster join %s %[1]s:9875", name))
	}
}

// clientPort returns the address of a host's default listener.
func (p *page) clientPort(host string) string { return p.hosts[host].Address + ":9876" }

// broker returns the registration of a master. Like a real broker, it also has a system topic, because a name server
// refuses a first registration with only one topic.
func broker(name, addr string, topics ...string) rocketmq.Registration {
	topics = append(topics, "TBW102")
	return rocketmq.Registration{Cluster: "DefaultCluster", Broker: name, Addr: addr, Topics: topics, Counter: 1, TimeoutMS: time.Hour.Milliseconds()}
}

// register registers a simulated broker at the first host. The broker dies when the returned connection is closed.
func (p *page) register(t *testing.T, b rocketmq.Registration) *rocketmq.Conn {
	t.Helper()
	conn := harness.Dial(t, p.clientPort(p.first))
	harness.MustCall(t, conn, b.Frame())
	return conn
}
