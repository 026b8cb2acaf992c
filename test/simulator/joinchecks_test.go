package simulator

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/admin/api"
)

// demandRefusal demands that a request fails with the given words, and not in a way that the CLI would retry.
func (s story) demandRefusal(at *peer, path, body, words string) {
	raw, ok := at.post(path, body)
	text := string(raw)
	s.check(!ok && strings.Contains(text, words) && !strings.Contains(text, `"unreachable"`), "got %s, want %q", text, words)
}

// TestNoVoteBehindAFirewall adds a peer that gets the log from the leader, but cannot connect to another voter.
func TestNoVoteBehindAFirewall(t *testing.T) {
	for name, layout := range map[string]Layout{
		"one site":      {Voters: 3},
		"three regions": {Voters: 3, Sites: 3, RoundTripMS: 600, WAN: true},
	} {
		t.Run(name, func(t *testing.T) {
			layout.Groups = []Group{{}}
			playStory(t, layout, 60, func(s story) {
				p, others := s.roles("follower")
				leader, hidden := others[0], others[1]
				votes := func() bool {
					var all []api.Member
					s.check(leader.get("/v1/members", &all), "cannot list the members")
					return slices.ContainsFunc(all, func(m api.Member) bool { return m.ID == p.name && m.Voter })
				}
				heal := s.begin(Cut(p.name, hidden.name))
				s.begin(Replace(p.name))
				s.wait(40)
				s.check(!votes(), "%s has a vote", p)
				blocked := fmt.Sprintf("%s cannot connect to %s (%s);", p, hidden, hidden.peerAddr())
				s.demandRefusal(hidden, "/v1/members", fmt.Sprintf(`{"address":%q}`, p.peerAddr()), blocked)
				s.demandRefusal(leader, "/v1/members/"+p.name+"/promote", "", blocked)
				heal()
				s.within(40, "the vote", votes)
			})
		})
	}
}

func TestJoinAtAWrongPort(t *testing.T) {
	playStory(t, Layout{Voters: 3, Groups: []Group{{}}}, 10, func(s story) {
		p, others := s.roles("follower")
		for _, port := range []int{adminPort, clientPort} {
			began, request := time.Now(), fmt.Sprintf(`{"id":%q,"address":"%s:%d"}`, p, p, port)
			s.demandRefusal(others[1], "/v1/members", request, "peer port is "+p.peerAddr().String())
			s.check(time.Since(began) < 3*time.Second, "the refusal took %s", time.Since(began))
		}
	})
}
