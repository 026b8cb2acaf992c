//go:build system || long

package slips

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/admin/client"
	"namesrv/internal/testutil/process"
	"namesrv/test/system/harness"
)

// timeout limits each wait. It is generous, because the machine may be busy.
const timeout = 3 * time.Minute

// usualFlags are the correct settings of a peer. Paths are relative to its host's home directory.
const usualFlags = "--data-dir=data --advertise=$self:9876 --peer-advertise=$self:9875 --peer-secret-file=peer.secret " +
	"--admin-listen=0.0.0.0:9874 --admin-token-file=token --bootstrap-expect=3 --join=$ns1:9875,$ns2:9875,$ns3:9875"

// site is a network with the peers ns1, ns2 and ns3, in the order of their addresses, and a host named spare. It has no
// route to any other network.
//
// In flags, shell commands and expected words, $NAME is the IP address of a host, and $floating is an unused one.
// In flags and shell commands, $self is that of the host on which they are used.
type site struct {
	t             *testing.T
	hosts         map[string]*harness.Host
	addresses     map[string]string
	peers         []*peer
	ns1, ns2, ns3 *peer
	keys          []string // of all acknowledged writes
	brokers       int      // number of brokers that have registered
}

func newSite(t *testing.T) *site {
	s := &site{t: t, hosts: harness.StartHosts(t, "ns1", "ns2", "ns3", "spare"), addresses: map[string]string{}}
	for name, host := range s.hosts {
		s.addresses[name] = host.Address
	}
	s.addresses["floating"] = s.addresses["ns1"] + "00"
	s.ns1, s.ns2, s.ns3 = s.newPeer("ns1"), s.newPeer("ns2"), s.newPeer("ns3")
	s.peers = []*peer{s.ns1, s.ns2, s.ns3}
	s.ns1.shell(`namesrv cluster secret peer.secret
		for host in ns2 ns3 spare; do scp peer.secret $host:; done
		for host in ns1 ns2 ns3 spare; do echo token-of-the-host-$host >../$host/token; done`)
	return s
}

func (s *site) expand(text string) string {
	return os.Expand(text, func(name string) string { return s.addresses[name] })
}

// named returns the peers in a list of node IDs that are separated by spaces.
func (s *site) named(ids string) []*peer {
	return slices.DeleteFunc(slices.Clone(s.peers), func(p *peer) bool { return !strings.Contains(ids, p.id) })
}

// await is like [harness.Eventually], but polls less often, because one attempt can involve every peer.
func (s *site) await(what string, try func() error) {
	s.t.Helper()
	tick := time.Tick(200 * time.Millisecond)
	harness.Eventually(s.t, timeout, what, func() error {
		err := try()
		if err != nil {
			<-tick
		}
		return err
	})
}

// peer is a name server with the settings for its next start.
type peer struct {
	site  *site
	id    string
	host  *harness.Host
	flags map[string]string
	proc  *process.Process

	hostName string // replaces that of the host, unless it is empty
}

func (s *site) newPeer(host string) *peer {
	p := &peer{site: s, id: host, host: s.hosts[host], flags: map[string]string{"--node-id": host}}
	p.set(usualFlags)
	return p
}

// set adds or replaces flags, which have the form --NAME=VALUE and are separated by spaces.
func (p *peer) set(flags string) {
	for flag := range strings.FieldsSeq(flags) {
		name, value, _ := strings.Cut(flag, "=")
		p.flags[name] = cmp.Or(value, "true")
	}
}

func (p *peer) unset(names string) {
	for name := range strings.FieldsSeq(names) {
		delete(p.flags, name)
	}
}

// launch runs shell commands on the peer's host in the background.
func (p *peer) launch(commands string) *process.Process {
	env := []string{"self=" + p.host.Address}
	for name, address := range p.site.addresses {
		env = append(env, name+"="+address)
	}
	proc := p.host.Start(p.site.t, p.host.Home, commands, env...)
	p.site.t.Cleanup(proc.Kill)
	return proc
}

// shell runs shell commands on the peer's host, and fails the test if they fail.
func (p *peer) shell(commands string) {
	t := p.site.t
	t.Helper()
	if commands == "" {
		return
	}
	if code, err := p.launch(commands).ExitCode(harness.Context(t, timeout)); code != 0 || err != nil {
		t.Fatalf("on %s: %s: exit code %d (%v)", p.host.Name, commands, code, err)
	}
}

func (p *peer) start() {
	command := "exec namesrv server"
	if p.hostName != "" {
		command = "hostname " + p.hostName + "; " + command
	}
	for _, name := range slices.Sorted(maps.Keys(p.flags)) {
		command += " " + name + "=" + p.flags[name]
	}
	p.proc = p.launch(command)
}

func (p *peer) stop() {
	if p.proc != nil {
		p.proc.Stop(timeout)
	}
}

// exited returns the last words of a peer whose process has ended as an error, and otherwise nil.
func (p *peer) exited() error {
	select {
	case <-p.proc.Done():
		return fmt.Errorf("%s has exited: %s", p.id, harness.LastLine(p.proc.Stderr()))
	default:
		return nil
	}
}

func (p *peer) clientAddr() string { return p.host.Address + ":9876" }

// admin returns a client for the peer's HTTP port, with the token that is on its host.
func (p *peer) admin() *client.Client {
	t := p.site.t
	t.Helper()
	token, err := os.ReadFile(filepath.Join(p.host.Home, "token"))
	if err != nil {
		t.Fatal(err)
	}
	c, err := client.New(client.Config{URL: "http://" + p.host.Address + ":9874", Token: strings.TrimSpace(string(token))})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func start(peers ...*peer) {
	for _, p := range peers {
		p.start()
	}
}

func stop(peers ...*peer) {
	for _, p := range peers {
		p.stop()
	}
}

func except(peers []*peer, others ...*peer) []*peer {
	return slices.DeleteFunc(slices.Clone(peers), func(p *peer) bool { return slices.Contains(others, p) })
}
