package main

import (
	"cmp"
	"fmt"
	"net/http"
)

// policyLevel is the feature level from which a cluster accepts an access policy.
const policyLevel = 2

// allowAll is an access policy that refuses no request of the scenario.
const allowAll = "allow:\n  - role: broker\n  - role: admin\n"

// hasLevel reports whether the cluster has reached a feature level.
func (s *scenario) hasLevel(level int) bool {
	l, err := readLevels(s.ctx, s.node)
	s.err = cmp.Or(s.err, err)
	return s.err == nil && l.Cluster >= level
}

// awaitOwnLevel waits until the cluster has the highest feature level that the binary of the peer knows.
func (s *scenario) awaitOwnLevel() {
	s.await(func() error {
		l, err := readLevels(s.ctx, s.node)
		if err == nil && l.Cluster < l.Known {
			err = fmt.Errorf("the feature level is %d, want %d", l.Cluster, l.Known)
		}
		return err
	})
}

// policies sets an access policy, removes it, and sets another one.
func (s *scenario) policies() {
	if !s.hasLevel(policyLevel) {
		return
	}
	s.apply("mode: report\nallow:\n  - role: read\n")
	s.admin(http.MethodDelete, "/v1/access", "")
	s.apply("# " + s.round + "\n" + allowAll)
}

// apply does the same as "namesrv access apply --force" with a file that contains the text.
func (s *scenario) apply(text string) {
	s.admin(http.MethodPut, "/v1/access", fmt.Sprintf(`{"policy":%q,"force":true}`, text))
}
