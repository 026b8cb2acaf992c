//go:build system || long

package conformance

import (
	"fmt"
	"strings"
)

// form is the RocketMQ release of a broker or client, and whether it sends binary or JSON headers.
type form struct {
	version int
	binary  bool
}

var forms = allForms()

func allForms() []form {
	var all []form
	for _, version := range versions {
		all = append(all, form{version, false}, form{version, true})
	}
	return all
}

func (f form) String() string {
	if f.binary {
		return fmt.Sprint("binary", f.version)
	}
	return fmt.Sprint("json", f.version)
}

var formCases = []scenario{
	// Known fault (apache/rocketmq#3369, apache/rocketmq#4471): some clients need numbers as JSON keys, others
	// strings.
	{"forms", together, everyForm},
	{"packed", together, packedForms},
	{"packedbad", together, packedBad},
	{"crc", together, checksums},
	// Known fault (apache/rocketmq#6923, apache/rocketmq#9987): IPv6 addresses and PROXY headers are cut at the wrong
	// colon.
	{"text", together, routeTexts},
}

// everyForm registers one broker group for each combination of a RocketMQ release and a header format. A client with
// the same release and header format then reads the data of these brokers. Each group has a slave, a static topic and
// a filter server.
func everyForm(r *run) {
	for i, f := range forms {
		b := r.master(f.String()).change(func(b *broker) {
			b.ordinal, b.binary, b.filters = f.version, f.binary, []string{"239.9.9.9:30000"}
			b.addr = r.addr(i * 2)
			b.topics = []topic{{r.name("t-" + f.String()), 3, 4, 6, 1}, {r.name("u-" + f.String()), 5, 6, 4, 0}}
			b.statics = []staticTopic{{r.name("t-" + f.String()), 2, map[string]int{"0": 0, "3": 1}}}
		}).withBuiltIn()
		slave := b.as(1, r.addr(i*2+1))
		slave.filters = nil // the order of two filter servers depends on a hash table in the Apache name server
		label := func(s string) string { return f.String() + ": " + s }
		r.query(label("322 before"), b.query(v(1)))
		r.query(label("103"), b.register())
		r.query(label("103 of a slave"), slave.register())
		r.query(label("322"), b.query(v(1)))
		r.query(label("322 of another version"), b.query(v(2)))
		r.query(label("105"), route(b.topics[0].name).as(f.version, f.binary), raw)
		r.query(label("105 with acceptStandardJsonOnly"), route(b.topics[0].name).as(f.version, f.binary).with("acceptStandardJsonOnly", "TRUE"), rawBody)
		r.query(label("105 of no topic"), route(r.name("none")).as(f.version, f.binary), rawHeader)
		r.query(label("901"), b.group(), raw)
		r.query(label("106"), query(clusterInfo).as(f.version, f.binary))
		r.query(label("904"), b.beat(), rawHeader)
		r.query(label("205"), query(wipeWrite, "brokerName", b.name).as(f.version, f.binary), rawHeader)
		r.query(label("327"), query(addWrite, "brokerName", b.name).as(f.version, f.binary), rawHeader)
		r.query(label("104 of the slave"), slave.unregister(), rawHeader)
		r.query(label("an unknown code"), query(9999).as(f.version, f.binary), rawHeader)
	}
	r.awaitUnregistrations()
	r.query("224 of all", query(topicsByCluster, "cluster", r.name("c")))
}

func packedForms(r *run) {
	for i, version := range versions[1:] {
		b := r.master(fmt.Sprint("v", version)).change(func(b *broker) {
			b.ordinal, b.compressed, b.addr = version, true, r.addr(i*3+10)
			b.filters = []string{"239.9.9.9:30000", "239.9.9.8:30000"}
			b.topics = []topic{{r.name(fmt.Sprint("t", version)), 3, 4, 6, 0}, {r.name(fmt.Sprint("u", version)), 5, 6, 2, 0}}
			b.statics = []staticTopic{{r.name(fmt.Sprint("t", version)), 2, map[string]int{"0": 0, "10": 3}}}
		}).withBuiltIn()
		label := func(s string) string { return fmt.Sprint(version, ": ", s) }
		r.query(label("compressed"), b.register())
		r.query(label("its route"), route(b.topics[0].name).as(version, false))
		r.query(label("its version"), b.query(v(1)))
		r.query(label("compressed, binary header"), b.at(v(2)).change(func(b *broker) { b.binary = true }).register())
		unflagged := b.as(0, r.addr(i*3+11)).change(func(b *broker) { b.name += "x" })
		r.query(label("compressed but flagged as not"), unflagged.register().with("compressed", "false"))
		r.query(label("its group"), unflagged.group())
		plain := b.at(v(3)).change(func(b *broker) { b.compressed = false })
		r.query(label("plain but flagged as compressed"), plain.register().with("compressed", "true"))
		r.query(label("the version before"), b.query(v(2)))
		r.query(label("cut in the middle"), b.registerWith(b.body()[:len(b.body())/2]))
	}
}

// packedBad sends compressed registrations with invalid bodies. Each body has its mistake in a different place.
func packedBad(r *run) {
	b := r.master("b").change(func(b *broker) { b.compressed = true })
	good := []string{r.name("a") + " 1 2 6 SINGLE_TAG {}", r.name("b") + " 3 4 6 MULTI_TAG {}"}
	changed := func(text string) []string { return []string{good[0], text} }
	for _, tt := range []struct {
		label   string
		filters string
		topics  []string
	}{
		{"well", `["f:1"]`, good},
		{"four fields", "[]", changed(r.name("x") + " 1 2 6")},
		{"five fields", "[]", changed(r.name("five") + " 1 2 6 SINGLE_TAG")},
		{"seven fields", "[]", changed(r.name("seven") + ` 1 2 6 SINGLE_TAG {"a":"b c"} x`)},
		{"attributes are no JSON", "[]", changed(r.name("noattr") + " 1 2 6 SINGLE_TAG {x")},
		{"a number is none", "[]", changed(r.name("x") + " one 2 6 SINGLE_TAG {}")},
		{"a number is too large", "[]", changed(r.name("x") + " 9999999999 2 6 SINGLE_TAG {}")},
		{"an unknown filter type", "[]", changed(r.name("x") + " 1 2 6 OTHER {}")},
		{"two blanks", "[]", changed(r.name("x") + "  1 2 6 SINGLE_TAG {}")},
		{"an empty topic", "[]", changed("")},
		{"filter servers are no JSON", "x", good},
		{"no topics", "[]", nil},
		{"one topic of a known broker", "[]", good[:1]},
	} {
		r.query(tt.label, b.registerWith(b.packedTexts(tt.filters, tt.topics...)))
		r.query("the route of a after: "+tt.label, route(r.name("a")))
	}
	for _, name := range []string{"five", "seven", "noattr"} {
		r.query("route of "+name, route(r.name(name)))
	}
	old := b.change(func(b *broker) { b.ordinal = vBefore5 })
	r.query("no static part, new version", b.registerWith(old.body()))
	r.query("a static part, old version", old.registerWith(b.body()))
	r.query("no zlib", b.registerWith([]byte("x\x9cgarbage")))
	r.query("an empty body", b.registerWith(nil))
	r.query("bytes after the stream", b.registerWith(append(b.body(), "more"...)))
	r.query("a length beyond the body", b.registerWith(deflate([]byte{0, 0, 16, 0, '{', '}'})))
	r.query("a negative length", b.registerWith(deflate([]byte{255, 255, 255, 255})))
	r.query("a negative count", b.registerWith(deflate(append(sized(nil, []byte("{}")), 255, 255, 255, 255))))
	r.query("its group at the end", b.group())
}

func checksums(r *run) {
	b := r.master("b").withBuiltIn()
	q := b.register()
	r.query("wrong", q.with("bodyCrc32", "1"))
	r.query("wrong: no trace", query(clusterInfo))
	r.query("right", q)
	r.query("zero", q.with("bodyCrc32", "0"))
	r.query("absent", q.without("bodyCrc32"))
	r.query("no number", q.with("bodyCrc32", "x"))
	r.query("beyond an int", q.with("bodyCrc32", "4294967295"))
	r.query("negative", q.with("bodyCrc32", "-5"))
	r.query("no body, checksum of none", b.registerWith(nil))
	r.query("no body, no checksum", b.registerWith(nil).without("bodyCrc32"))
	r.query("no body, a checksum", b.registerWith(nil).with("bodyCrc32", "17"))
	r.query("wrong, binary", q.as(vNew, true).with("bodyCrc32", "2"))
	r.query("wrong, compressed", b.change(func(b *broker) { b.compressed = true }).register().with("bodyCrc32", "3"))
	r.query("wrong, bare table", b.change(func(b *broker) { b.ordinal = vInner }).register().with("bodyCrc32", "3"))
	r.query("its version", b.query(v(1)))
}

// routeTexts compares how the servers write topic and broker names with unusual characters in JSON.
func routeTexts(r *run) {
	for i, text := range []string{"über/中文", `a"b\c`, "a<b>&'c'", "%RETRY%group", "🚀", "dot.dash-under_score|bar"} {
		b := r.master(text).change(func(b *broker) { b.addr, b.zone = fmt.Sprintf("[ff01::%d]:10911", i), "z/"+text })
		b.topics = []topic{{name: r.name(text), read: 1, write: 1, perm: 6}, {name: r.name(text + "2"), read: 1, write: 1, perm: 6}}
		r.query("103 "+text, b.register())
		r.query("105 "+text, route(r.name(text)))
		r.query("105 legacy "+text, route(r.name(text)).as(vGo, false), rawBody)
		r.query("105 standard bytes "+text, route(r.name(text)), rawBody)
		r.query("901 "+text, b.group(), rawBody)
		r.query("105 of no topic "+text, route(r.name("no"+text)), rawHeader)
		r.query("224 "+text, query(topicsByCluster, "cluster", strings.Repeat("x", i)))
	}
	r.query("206", query(allTopics))
	r.query("304", query(systemTopics))
	r.query("106", query(clusterInfo))
}
