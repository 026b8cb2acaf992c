//go:build system || long

package conformance

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// rule allows a difference in the random comparison. Keep it narrow: say what our value must be, and after which request.
type rule struct {
	row   string // in docs/reference/deviations.md
	kinds kinds
	holds func(d difference) bool
}

type kinds = []factKind

var rules = []rule{
	// Brokers and groups.
	{"103-refused-traces", kinds{membersFact, optionsFact, clusterFact, listedInFact}, func(d difference) bool {
		return d.isRegistration() && d.isRefused(d.apacheNow) && d.isRefused(d.oursNow) && d.isUnchanged()
	}},
	{"103-conflict-traces", kinds{optionsFact, listedInFact}, func(d difference) bool {
		return d.isRegistration() && !d.apacheNow.routes(d.from) && d.isUnchanged()
	}},
	{"103-state-zero", kinds{membersFact}, func(d difference) bool {
		holder := d.accepted[d.oursBefore.members(d.group)[d.from.id]]
		if !d.isRegistration() || d.from.data.State != 0 || holder.data.State == 0 {
			return false
		}
		if d.isAccepted() { // only a promoted member, never a stray broker
			return d.oursBefore.routes(d.from) && d.previous.data.State == 0
		}
		return holder.cluster != d.from.cluster
	}},
	{"103-other-cluster", kinds{clusterFact, listedInFact}, func(d difference) bool {
		cluster := d.oursNow[d.fact.as(clusterFact)]
		if d.kind == listedInFact && (d.ours != "") != (d.detail == cluster) {
			return false
		}
		return d.belongsIn(cluster)
	}},
	{"clusters-leave", kinds{listedInFact}, func(d difference) bool {
		return d.ours == "" && d.oursNow.members(d.group) == nil
	}},
	{"104-mismatch", kinds{membersFact}, func(d difference) bool {
		return d.code == unregisterBroker && d.accepted[d.from.addr].cluster != d.from.cluster && d.isUnchanged()
	}},

	// Responses.
	{"103-replaced-address", kinds{responseFact}, func(d difference) bool {
		return d.code == queryVersion && !d.oursNow.routes(d.from) && d.ours == `code 0, fields {"changed":"true"}, body none`
	}},
	{"322-without-table", kinds{responseFact}, func(d difference) bool {
		return d.code == queryVersion && d.ours == strings.Replace(d.apache, `"changed":"false"`, `"changed":"true"`, 1)
	}},
	{"103-former-cluster", kinds{responseFact}, func(d difference) bool {
		master, hasMaster := d.accepted[d.oursNow.members(d.group)[0]]
		withoutMaster := strings.Replace(d.apache,
			fieldsText(map[string]string{"haServerAddr": master.haAddr(), "masterAddr": master.addr}), "{}", 1)
		return d.isRegistration() && hasMaster && master.cluster != d.from.cluster && d.ours == withoutMaster
	}},

	// Topics.
	{"103-replaced-address", kinds{queuesFact, permFact}, func(d difference) bool {
		return d.isAsListed() && !d.oursBefore.routes(d.from)
	}},
	{"103-equal-version", kinds{queuesFact, permFact}, func(d difference) bool {
		queues, perm := d.fact.as(queuesFact), d.fact.as(permFact)
		isRepeated := d.listed[queues] == d.declared[queues] && d.listed[perm] == d.declared[perm]
		return d.isAsListed() && !isRepeated // a repeated topic must not end a wipe
	}},
	{"103-candidate-write", kinds{permFact}, func(d difference) bool {
		return d.from.id == -1 && d.isAsListed() && d.onlyOursIsWritable()
	}},
	{"103-returning-master", kinds{queuesFact, permFact}, func(d difference) bool {
		if !d.isRegistration() || d.from.id != 0 || !d.awaited[d.fact.as(queuesFact)] {
			return false
		}
		isReopened := d.ours == d.declared[d.fact] || d.declared[d.fact] == "" && d.onlyOursIsWritable()
		return d.isAsListed() || d.kind == permFact && !slices.Contains([]string{"T", "U"}, d.topic) && isReopened
	}},
	{"103-conflict-traces", kinds{permFact}, func(d difference) bool { // the acting-master mode applies when a member leaves
		options, want := fact{kind: optionsFact, group: d.group}, number(d.oursBefore[d.fact])
		if strings.HasSuffix(d.oursNow[options], "true") {
			want &^= writeBit
		}
		hasLeft := d.from.name == d.group && d.oursBefore.routes(d.from) && !d.oursNow.routes(d.from)
		return hasLeft && d.explained[options] != "" && d.oursNow.members(d.group)[0] == "" && number(d.ours) == want
	}},
	{"104-unknown", kinds{permFact}, func(d difference) bool {
		return d.code == unregisterBroker && !d.oursBefore.routes(d.from) && d.isUnchanged() && d.onlyOursIsWritable()
	}},
	{"103-deleted-topics", kinds{queuesFact}, func(d difference) bool {
		return d.deletes && d.isRegistration() && d.listed[d.fact] == "" && d.apache == "" && d.isUnchanged()
	}},
	{"103-missing-topics", kinds{queuesFact, permFact}, func(d difference) bool {
		isLeftToSlaves := d.kind == permFact && d.listed[d.fact] == "" && number(d.ours)&writeBit == 0
		isDropped := d.ours == "" && d.listed[d.fact] == ""
		return d.omitted[d.fact.as(queuesFact)] && (isDropped || isLeftToSlaves || d.isAsListed())
	}},
	{"103-other-cluster", kinds{queuesFact}, func(d difference) bool {
		inCluster := fact{kind: listedInFact, group: d.group, detail: d.fields["clusterName"]}
		return d.code == deleteTopic && d.explained[inCluster] != "" && d.apache == "" && d.isUnchanged()
	}},
	{"311-first-broker", kinds{topicListFact}, func(d difference) bool {
		flags := map[string]bool{}
		for f, value := range d.apacheNow {
			if _, flag, _ := strings.Cut(value, "flag"); f.kind == queuesFact && f.topic == d.topic {
				flags[flag] = true
			}
		}
		return number(d.detail) != allTopics && len(flags) > 1
	}},

	// Static topics.
	{"103-equal-version", kinds{mappingFact}, difference.isAsListed},
	{"103-old-mapping", kinds{mappingFact}, func(d difference) bool {
		return d.apache != "" && number(d.apache) < number(d.ours)
	}},
	{"static-topics-leave", kinds{mappingFact}, func(d difference) bool {
		return d.ours == "" && d.oursNow[d.fact.as(queuesFact)] == ""
	}},
	{"static-topics-return", kinds{mappingFact}, func(d difference) bool { // also after 216-static-topic
		mayBeNew := d.isUnchanged() || d.omitted[d.fact.as(queuesFact)]
		return d.ours == "" && d.listed[d.fact] == "" && mayBeNew
	}},
}

// isRegistration reports whether the latest request is a registration in the group that the difference is about.
func (d difference) isRegistration() bool { return d.code == registerBroker && d.from.name == d.group }

func (d difference) isRefused(r reading) bool {
	return strings.HasPrefix(r[fact{kind: responseFact, group: d.group}], "code 1,")
}

func (d difference) onlyOursIsWritable() bool { return number(d.ours) == number(d.apache)|writeBit }

// belongsIn reports whether the group's master has registered in a cluster. Without a master, any member will do, or
// the group can stay where it was.
func (d difference) belongsIn(cluster string) bool {
	addrs := d.oursNow.members(d.group)
	if master := addrs[0]; master != "" {
		return d.accepted[master].cluster == cluster
	}
	for _, addr := range addrs {
		if d.accepted[addr].cluster == cluster {
			return true
		}
	}
	return len(addrs) > 0 && cluster == d.oursBefore[d.fact.as(clusterFact)]
}

func TestRulesAreDocumented(t *testing.T) {
	text, err := os.ReadFile("../../../docs/reference/deviations.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range rules {
		if !strings.Contains(string(text), "\n| `"+r.row+"`") {
			t.Errorf("docs/reference/deviations.md has no row %s", r.row)
		}
	}
}
