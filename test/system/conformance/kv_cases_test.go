//go:build system || long

package conformance

import (
	"fmt"
	"strings"
)

var kvCases = []scenario{
	{"kv", together, keyValues},
	{"kvnull", together, keyValuesWithout},
	{"kvtext", together, keyValueTexts},
}

func keyValues(r *run) {
	for _, form := range forms {
		ns := r.name(form.String())
		in := func(q request) request { return q.as(form.version, form.binary) }
		label := func(s string) string { return form.String() + ": " + s }
		r.query(label("list of an unknown namespace"), in(list(ns)))
		r.query(label("get from an unknown namespace"), in(get(ns, "k")))
		r.query(label("delete from an unknown namespace"), in(remove(ns, "k")))
		r.query(label("list after a delete"), in(list(ns)))
		r.query(label("put"), in(put(ns, "k", "v")))
		r.query(label("get"), in(get(ns, "k")))
		r.query(label("get another"), in(get(ns, "l")))
		r.query(label("put again"), in(put(ns, "k", "v2")))
		r.query(label("put another"), in(put(ns, "l", "w")))
		r.query(label("list"), in(list(ns)))
		r.query(label("delete"), in(remove(ns, "k")))
		r.query(label("get after a delete"), in(get(ns, "k")))
		r.query(label("delete again"), in(remove(ns, "k")))
		r.query(label("delete the last"), in(remove(ns, "l")))
		r.query(label("list of an emptied namespace"), in(list(ns)))
	}
}

func keyValuesWithout(r *run) {
	ns := r.name("ns")
	q := put(ns, "k", "v")
	r.query("put without a namespace", q.without("namespace"))
	r.query("put without a key", q.without("key"))
	r.query("put without anything", query(putKV))
	r.query("put without a value", q.without("value"))
	r.query("get what has no value", get(ns, "k"))
	r.query("put an empty value", put(ns, "k", ""))
	r.query("get an empty value", get(ns, "k"))
	r.query("list with an empty value", list(ns))
	r.query("put an empty key", put(ns, "", "v"))
	r.query("get an empty key", get(ns, ""))
	r.query("put an empty namespace", put("", r.name("k"), "v"))
	r.query("get from an empty namespace", get("", r.name("k")))
	r.query("put an empty value, binary", put(ns, "e", "").as(vNew, true))
	r.query("put an empty key, binary", put(ns, "", "v").as(vNew, true))
	r.query("get without a namespace", query(getKV, "key", "k"))
	r.query("get without a key", query(getKV, "namespace", ns))
	r.query("get without anything", query(getKV))
	r.query("list without a namespace", query(kvList))
	r.query("delete without a namespace", query(deleteKV, "key", "k"))
	r.query("delete without a key", query(deleteKV, "namespace", ns))
	r.query("delete without anything", query(deleteKV))
	r.query("names are exact", query(getKV, "Namespace", ns, "KEY", "k"))
	signed := get(ns, "k").with("AccessKey", "a").with("Signature", "s").with("nsd", "true").with("oway", "false").with("OnsChannel", "x")
	r.query("fields of signing clients", signed)
}

func keyValueTexts(r *run) {
	ns := r.name("ns")
	for i, text := range []string{
		"über/中文", `quote " back \ slash /`, "tab\tnew\nline\rfeed\fback\b", "\u0001\u007f\u0085\u2028\u2029", "<a & 'b'>", "🚀",
		"a=b;c:d", " spaces ", `{"a":1}`, "null", "true",
	} {
		key := fmt.Sprint("k", i)
		r.query(fmt.Sprintf("put %q", text), put(ns, key, text))
		r.query(fmt.Sprintf("get %q", text), get(ns, key), rawHeader)
		r.query(fmt.Sprintf("put %q, binary", text), put(ns, key+text, text).as(vNew, true))
		r.query(fmt.Sprintf("get a missing %q", text), get(ns, "missing"+text), rawHeader)
	}
	r.query("list of all texts", list(ns))
	r.query("put a long value", put(ns, "long", strings.Repeat("x", 20_000)))
	r.query("get a long value", get(ns, "long"))
	r.query("put 100 kB, binary", put(ns, "longer", strings.Repeat("y", 100_000)).as(vNew, true))
	r.query("get 100 kB", get(ns, "longer"))
}
