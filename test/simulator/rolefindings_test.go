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
		for _, rule := range []string{"id-refused", "slave-without-master", "controller-unused"} {
			isFound := strings.Contains(string(body), `"`+rule+`"`)
			s.check(ok && isFound == slices.Contains(rules, rule), "%s should report %q: %s", p, rules, body)
		}
	}
}

// wantAdvice checks that a rule has a finding, and that the report contains some texts.
func (s *roleStory) wantAdvice(rule string, texts ...string) {
	s.wait(3) // a peer reuses a recent report
	body, _ := s.up[0].http("GET", "/v1/findings", "")
	for _, text := range append(texts, `"`+rule+`"`) {
		s.check(strings.Contains(string(body), text), "the findings lack %s: %s", text, body)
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

func TestDiagnosisOfAnUnusedController(t *testing.T) {
	playRoles(t, func(s *roleStory) {
		epoch, a, b, _ := s.form(2)
		run := func(seconds int) {
			for range seconds / 20 {
				a.register(0, epoch)
				b.register(2, epoch)
				s.wait(20)
			}
		}
		run(220)
		s.wantRoleFindings()
		s.stop(b, a)
		run(120)
		s.wantRoleFindings()
		run(100)
		s.wantRoleFindings("controller-unused")
		s.clean()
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
