package simulator

import (
	"slices"
	"strings"
	"testing"
)

// wantRoleFindings checks that every peer reports exactly these of the findings about roles.
func (s *roleStory) wantRoleFindings(rules ...string) {
	s.wait(3) // a peer reuses a recent report
	for _, p := range s.up {
		body, ok := p.http("GET", "/v1/findings", "")
		for _, rule := range []string{"id-refused", "slave-without-master"} {
			isFound := strings.Contains(string(body), `"`+rule+`"`)
			s.check(ok && isFound == slices.Contains(rules, rule), "%s should report %q: %s", p, rules, body)
		}
	}
}

func TestDiagnosisOfARefusedID(t *testing.T) {
	for name, end := range map[string]func(stray *puppet){
		"it exits": func(stray *puppet) {
			for _, conn := range stray.conns {
				conn.Kill()
			}
		},
		"its host dies":        func(stray *puppet) { stray.s.wait(65) },
		"it gets the right ID": func(stray *puppet) { stray.register(1, 0) },
	} {
		t.Run(name, func(t *testing.T) {
			playRoles(t, func(s *roleStory) {
				_, _, stray, _ := s.form(1)
				stray.insist(0, 0)
				s.wantRoleFindings()
				s.wait(5)
				stray.register(0, 0)
				s.wantRoleFindings("id-refused")
				end(stray)
				s.wantRoleFindings()
			})
		})
	}
}

func TestDiagnosisOfASlaveWithoutMaster(t *testing.T) {
	playRoles(t, func(s *roleStory) {
		first, a, b, c := s.form(3)
		epoch := s.failOver(a, b)
		s.stop(b)
		c.register(3, epoch)
		s.wait(20)
		c.register(3, epoch)
		s.wantRoleFindings() // no master is routed

		a.insist(0, first)
		c.register(3, epoch)
		s.wait(20)
		s.wantNotTold(c.register(3, epoch), a)
		s.wantRoleFindings("slave-without-master")

		b.beats = true
		s.wait(2)
		b.register(0, epoch)
		s.wantTold(c.register(3, epoch), b)
		s.wantRoleFindings()
	})
}

func TestFailoverRaisesNoRoleFinding(t *testing.T) {
	playRoles(t, func(s *roleStory) {
		first, a, b, _ := s.form(2)
		epoch := s.failOver(a, b)
		a.beats = true
		a.register(0, first)
		s.wantRoleFindings()
		s.wait(2)
		a.register(0, first)
		s.wantTold(a.register(1, epoch), b)
		s.wait(20)
		a.register(1, epoch)
		s.wantRoleFindings()
	})
}
