package web

// maxValue is how many bytes of a KV value a list shows.
const maxValue = 2000

type kvData struct {
	*table[kvRow]
	Namespace string
	Keys      int  // number of keys in the namespace, regardless of the filter
	IsOneKey  bool // whether the page shows one key with its whole value
}

// kvRow is a namespace with its number of keys, or a key with its value.
type kvRow struct {
	Name  string
	Keys  int
	Value string
}

// WholePath returns the link to the whole value, or "" if the list already shows all of it.
func (r kvRow) WholePath() string {
	if len(r.Value) <= maxValue {
		return ""
	}
	return "?key=" + digestOf(r.Name)
}

func (r kvRow) contains(text string) bool { return containsText(r.Name, text) }

var namespaceTable = tableSpec[kvRow]{sort: "namespace", matches: kvRow.contains, columns: []column[kvRow]{
	textColumn("Namespace", func(r kvRow) string { return r.Name }), numberColumn("Keys", func(r kvRow) int { return r.Keys }),
}}

var keyTable = tableSpec[kvRow]{sort: "key", matches: kvRow.contains, columns: []column[kvRow]{
	textColumn("Key", func(r kvRow) string { return r.Name }), textColumn("Value", func(r kvRow) string { return r.Value }),
}}

func (v *pageRequest) namespaces() (*pageContent, error) {
	state, err := v.source.KV(v.ctx)
	if err != nil {
		return nil, err
	}
	d := kvData{table: namespaceTable.of(v, func(yield func(kvRow) bool) {
		for ns := range state.Namespaces() {
			if !yield(kvRow{Name: ns.Name, Keys: ns.Len()}) {
				return
			}
		}
	})}
	return &pageContent{Title: "KV", Section: "/kv", Data: d}, nil
}

func (v *pageRequest) namespace() (*pageContent, error) {
	state, err := v.source.KV(v.ctx)
	if err != nil {
		return nil, err
	}
	ns := state.Namespace(v.path("name"))
	if ns == nil {
		return nil, notFound("There is no such namespace.")
	}
	chosen := v.query.Get("key")
	d := kvData{Namespace: ns.Name, Keys: ns.Len(), IsOneKey: chosen != ""}
	d.table = keyTable.of(v, func(yield func(kvRow) bool) {
		for key, value := range ns.All() {
			if d.IsOneKey && digestOf(key) != chosen {
				continue
			}
			if !yield(kvRow{Name: key, Value: value}) {
				return
			}
		}
	})
	return &pageContent{Title: ns.Name, Section: "/kv", Data: d}, nil
}
