//go:build system || long

package conformance

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// Range of the response codes that only controllers use. For these codes, the test does not compare the remark,
// because no broker or tool reads it.
const (
	firstControllerCode = 2000
	lastControllerCode  = 2016
)

// forController reports whether requests with this code are for the controller.
func forController(code int) bool {
	return code >= rocketmq.CodeAlterSyncStateSet && code <= rocketmq.CodeApplyReplicaID
}

// replica returns a broker in controller mode. All such brokers of one scenario belong to the same broker group.
func (r *run) replica(id int) rocketmq.GroupMember {
	return rocketmq.GroupMember{Cluster: r.name("c"), Group: r.name("g"), Addr: r.addr(id), ID: id}
}

// of(f) converts a request of the package rocketmq to the type request of this package.
func of(f *rocketmq.Frame) request {
	return request{code: f.Code, fields: f.Fields, body: f.Body, version: f.Version}
}

// members returns a request that asks the controller for all brokers of a group. "mqadmin getSyncStateSet" sends the
// same request.
func members(m rocketmq.GroupMember) *rocketmq.Frame {
	f := m.Request(rocketmq.CodeSyncStateData)
	f.Body = mustJSON([]string{m.Group})
	return f
}

// join gets an ID for a broker from the controller and sends one heartbeat. The controller regards the broker as alive
// until the returned connection closes.
func (r *run) join(m rocketmq.GroupMember) *conn {
	const longerThanAnyScenario = 10 * time.Minute
	r.queryUnrecorded(of(m.Claim()))
	c := r.dialTo(cmp.Or(r.controller, r.write))
	c.call(of(m.Heartbeat(0, 0, longerThanAnyScenario)))
	r.await(members(m), contains(fmt.Sprintf(`{"alive":true,"brokerAddress":%q,`, m.Addr)))
	return c
}

// await repeats a request until the function ok returns true for the response. These answers are not recorded, so the
// test does not compare them. If the time limit passes first, await records the last response, so that the test fails.
func (r *run) await(f *rocketmq.Frame, ok func(response) bool) {
	q := of(f)
	for deadline := time.Now().Add(untilLimit); !ok(r.queryUnrecorded(q)); time.Sleep(untilPause) {
		if time.Now().After(deadline) {
			r.record("await", "the last answer was "+r.text(q, r.queryUnrecorded(q)))
			return
		}
	}
}

// tell sends a request to the controller and records the response. It also records how the request has changed the data
// of the scenario's broker group.
func (r *run) tell(label string, f *rocketmq.Frame) {
	before := r.group()
	r.query(label, of(f))
	after := r.group()
	if after == before {
		after = "nothing"
	}
	r.record(label+": changes", after)
}

var aliveFlag = regexp.MustCompile(`"alive":(true|false),`)

// group returns what the controller knows about the broker group of the scenario. It omits the flags that say which
// brokers are alive.
func (r *run) group() string {
	var all []string
	for _, f := range []*rocketmq.Frame{r.replica(1).Info(), r.replica(1).Request(rocketmq.CodeNextReplicaID), members(r.replica(1))} {
		all = append(all, r.text(of(f), r.queryUnrecorded(of(f))))
	}
	return aliveFlag.ReplaceAllString(strings.Join(all, "\n"), "")
}
