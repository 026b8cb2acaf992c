//go:build system || long

package slips

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"namesrv/admin/api"
	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

func (s *site) requestContext() context.Context { return harness.Context(s.t, 15*time.Second) }

// checkService waits until each of the peers takes a write, has all acknowledged writes, and serves the same routes.
func (s *site) checkService(when string, peers ...*peer) {
	s.t.Helper()
	s.t.Log(when)
	if len(peers) == 0 {
		return
	}
	for _, p := range peers {
		key := fmt.Sprintf("key-%d", len(s.keys))
		s.await(when+": "+p.id+" takes a write", func() error {
			if err := p.exited(); err != nil {
				s.t.Fatalf("%s: %v", when, err)
			}
			_, err := harness.Try(s.t, p.clientAddr(), rocketmq.PutKV(harness.Namespace, key, p.id))
			return err
		})
		s.keys = append(s.keys, key)
	}
	s.await(when+": the peers have all writes", func() error {
		wanted := make([]string, len(s.keys))
		for i, key := range s.keys {
			wanted[i] = `"` + key + `"`
		}
		return s.sameResponse(peers, rocketmq.KVList(harness.Namespace), wanted...)
	})
	s.checkRoutes(when, peers)
}

// checkRoutes registers a new broker with only one peer, so that the others can have its route only by replication.
func (s *site) checkRoutes(when string, peers []*peer) {
	s.t.Helper()
	s.brokers++
	broker := harness.Registrations("slips", s.brokers, time.Hour)[s.brokers-1]
	conn := harness.Dial(s.t, peers[len(peers)-1].clientAddr())
	defer conn.Close()
	call := func(f *rocketmq.Frame) error { return rocketmq.ErrorOf(conn.Call(s.requestContext(), f)) }
	s.await(when+": the peers serve the same routes", func() error {
		return errors.Join(call(broker.Frame()), s.sameResponse(peers, rocketmq.RouteOf(broker.Topics[0]), broker.Addr))
	})
	s.await(when+": the broker unregisters", func() error { return call(broker.Unregister()) })
}

// sameResponse returns an error unless all peers give the same response, which contains the words.
func (s *site) sameResponse(peers []*peer, request *rocketmq.Frame, words ...string) error {
	var addrs []string
	for _, p := range peers {
		addrs = append(addrs, p.clientAddr())
	}
	response, err := harness.SameResponse(s.t.Context(), addrs, request)
	if err := rocketmq.ErrorOf(response, err); err != nil {
		return err
	}
	return s.containsAll(string(response.Body), words)
}

func (s *site) containsAll(text string, words []string) error {
	for _, word := range words {
		if word = s.expand(word); !strings.Contains(text, word) {
			return fmt.Errorf("no %q in: %s", word, text)
		}
	}
	return nil
}

// transfer asks a peer to make another one the leader, and returns an error unless that one leads afterwards.
func (s *site) transfer(at, to *peer) error {
	_, refusal := at.admin().Transfer(s.requestContext(), to.id)
	members, err := at.admin().Members(s.requestContext())
	if slices.ContainsFunc(members, func(m api.Member) bool { return m.Leader && m.ID == to.id }) {
		return nil
	}
	return errors.Join(fmt.Errorf("%s does not lead", to.id), refusal, err)
}

// join asks ns1 to add a peer at its true address.
func (s *site) join(p *peer) error {
	_, err := s.ns1.admin().Join(s.requestContext(), api.JoinRequest{ID: p.id, Address: p.host.Address + ":9875"})
	return err
}

// awaitVoter joins a peer, unless it is a member already, and waits until it has a vote.
func (s *site) awaitVoter(p *peer) {
	s.t.Helper()
	s.await(p.id+" joins", func() error {
		members, err := s.ns1.admin().Members(s.requestContext())
		if slices.ContainsFunc(members, func(m api.Member) bool { return m.ID == p.id && m.Voter }) {
			return nil
		}
		return errors.Join(fmt.Errorf("%s is not a voter", p.id), err, s.join(p))
	})
}

// checkRefused waits until a peer exits with an error that contains the words.
func (s *site) checkRefused(p *peer, words ...string) {
	s.t.Helper()
	code, err := p.proc.ExitCode(harness.Context(s.t, timeout))
	if err != nil || code == 0 {
		s.t.Fatalf("%s on %s was not refused: exit code %d (%v)", p.id, p.host.Name, code, err)
	}
	s.t.Log(p.exited())
	if err := s.containsAll(harness.LastLine(p.proc.Stderr()), words); err != nil {
		s.t.Error(err)
	}
}

// checkReported waits until doctor at a peer has a finding of the rule that contains the words, and no finding
// blames the network.
func (s *site) checkReported(at *peer, rule string, words ...string) {
	s.t.Helper()
	s.await("doctor at "+at.id+" reports "+rule, func() error {
		found, err := at.admin().Findings(s.requestContext())
		if err != nil {
			return errors.Join(err, at.exited())
		}
		isWanted := func(f api.Finding) bool { return f.Rule == rule && s.containsAll(describe(f), words) == nil }
		if !slices.ContainsFunc(found, isWanted) {
			return fmt.Errorf("no such finding with %q:\n%s", words, describe(found...))
		}
		if slices.ContainsFunc(found, blamesNetwork) {
			return fmt.Errorf("the network is blamed:\n%s", describe(found...))
		}
		s.t.Log(describe(found...))
		return nil
	})
}

// blamesNetwork makes an exception for peer-address, which mentions firewalls only in case the flags are right.
func blamesNetwork(f api.Finding) bool {
	mentionsNetwork := strings.Contains(f.Fix, "firewall") || strings.Contains(f.Fix, "check the network")
	return mentionsNetwork && f.Rule != api.RulePeerAddress
}

// checkClean waits until doctor has no finding at any peer.
func (s *site) checkClean(when string) {
	s.t.Helper()
	for _, p := range s.peers {
		s.await(when+": doctor at "+p.id+" is clean", func() error {
			found, err := p.admin().Findings(s.requestContext())
			if len(found) > 0 {
				return errors.New(describe(found...))
			}
			return err
		})
	}
}

// checkNoAddressWarning catches false findings about addresses, which can end before doctor is asked.
func (s *site) checkNoAddressWarning() {
	s.t.Helper()
	for _, p := range s.peers {
		for line := range strings.Lines(p.proc.Stdout() + p.proc.Stderr()) {
			if strings.Contains(line, "cannot reach this peer at its advertised address") {
				s.t.Errorf("false warning at %s: %s", p.id, line)
			}
		}
	}
}

// checkClientAddresses fails the test if the cluster hands out a wrong client address.
func (s *site) checkClientAddresses() {
	s.t.Helper()
	s.await("the cluster has the true client addresses", func() error {
		members, err := s.ns1.admin().Members(s.requestContext())
		for _, m := range members {
			if m.Client != s.named(m.ID)[0].clientAddr() {
				return fmt.Errorf("%s has %q", m.ID, m.Client)
			}
		}
		return err
	})
}

func describe(found ...api.Finding) string {
	var text strings.Builder
	for _, f := range found {
		fmt.Fprintf(&text, "%s: %s\n%s\n", f.Rule, f.Title, f.Fix)
	}
	return text.String()
}
