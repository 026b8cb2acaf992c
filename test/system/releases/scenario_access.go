package main

import (
	"fmt"
	"net/http"

	"namesrv/internal/testutil/rocketmq"
)

// viewName is the name of the address view in the scenario.
const viewName = "outside"

// allowAll is an access policy that refuses no request of the scenario.
const allowAll = "allow:\n  - role: broker\n  - role: admin\n"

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
	s.apply("mode: report\nallow:\n  - role: read\n")
	s.admin(http.MethodDelete, "/v1/access", "")
	s.apply("# " + s.round + "\n" + allowAll)
}

// views gives brokers outside addresses in each possible way: by a file, by single entries, and by their own declaration.
func (s *scenario) views() {
	s.apply(allowAll + viewFile("*.brokers.svc:10911", "*."+s.round+".example.com:10911"))
	entries := "/v1/views/" + viewName + "/"
	s.admin(http.MethodPut, entries+s.addr(natHost), `{"value":"entry.example.com:30911"}`)
	s.admin(http.MethodPut, entries+"removed:10911", `{"value":"removed.example.com:30911"}`)
	s.admin(http.MethodDelete, entries+"removed:10911", "")
	for name, later := range map[string]string{"declared": "first.example.com:30911", "redeclared": "second.example.com:30911", "undeclared": ""} {
		b := s.broker(name, ownHost)
		s.must(ownHost, declaring(withTopics(b, "a", "b"), "first.example.com:30911"))
		s.must(ownHost, declaring(b.Frame(), later))
	}
}

// viewFile returns the part of a policy file that defines a view with one entry.
func viewFile(registered, outside string) string {
	return fmt.Sprintf("views:\n  %s:\n    addresses:\n      %q: %q\n", viewName, registered, outside)
}

// declaring adds a zone to a registration. Unless outside is empty, the zone also declares this address.
func declaring(registration *rocketmq.Frame, outside string) *rocketmq.Frame {
	registration.Fields["__ZONE_NAME"] = "z1"
	if outside != "" {
		registration.Fields["__ZONE_NAME"] += ";" + viewName + "=" + outside
	}
	return registration
}

// apply does the same as "namesrv access apply --force" with a file that contains the text.
func (s *scenario) apply(text string) {
	s.admin(http.MethodPut, "/v1/access", fmt.Sprintf(`{"policy":%q,"force":true}`, text))
}
