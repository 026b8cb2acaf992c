package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"namesrv/test/system/harness"
)

// view describes the state of a server as lines of text. It names the JSON fields that it uses, because later releases
// may add fields, and because some fields depend on connections and clocks. After the first error, it adds nothing.
type view struct {
	ctx   context.Context
	node  *harness.Node
	lines []string
	err   error
}

// object is a JSON object.
type object map[string]any

// showTables returns what a backup of the server contains.
func showTables(ctx context.Context, n *harness.Node) ([]string, error) {
	v := &view{ctx: ctx, node: n}
	v.tables()
	return v.lines, v.err
}

// showAll returns the tables, the members and the history of a server.
func showAll(ctx context.Context, n *harness.Node) ([]string, error) {
	v := &view{ctx: ctx, node: n}
	v.tables()
	for _, m := range v.list("/v1/members") {
		v.add("member", m.fields("id member voter"))
	}
	v.history()
	return v.lines, v.err
}

func (v *view) tables() {
	for _, s := range v.list("/v1/config") {
		if s["shared"] == true {
			v.add("setting", s["name"], s["value"])
		}
	}
	for _, b := range v.list("/v1/brokers") {
		v.add("broker", b.fields("name id address cluster zone acting_master timeout_ms data_version topics write_topics drained"))
	}
	v.routes()
	v.kv()
	for _, f := range v.list("/v1/findings") {
		// Releases before 1.0.0 do not report the brokers of the scenario that have lost a single topic. The backups contain them.
		if about, _ := f["about"].([]any); f["rule"] == "lost-topics" && len(about) > 2 {
			v.add("lost", f.fields("about"))
		}
	}
	var groups []struct {
		Name     string
		Master   int
		Epoch    int `json:"master_epoch"`
		Sync     int `json:"sync_epoch"`
		Replicas []object
	}
	v.get("/v1/replicas", &groups)
	for _, g := range groups {
		v.add("group", g.Name, "master", g.Master, "master_epoch", g.Epoch, "sync_epoch", g.Sync)
		for _, r := range g.Replicas {
			v.add("replica", g.Name, r.fields("id address in_sync"))
		}
	}
}

// routes leaves out the thousands of topics that only serve to reach a limit. The backups contain them.
func (v *view) routes() {
	var topics []string
	v.get("/v1/topics", &topics)
	v.add("topics", len(topics))
	for _, topic := range topics {
		if !strings.HasPrefix(topic, bulkPrefix) {
			var route object
			v.get("/v1/topics/"+url.PathEscape(topic)+"/route", &route)
			v.add("route", topic, route.fields("orderTopicConf brokerDatas queueDatas filterServerTable topicQueueMappingByBroker"))
		}
	}
}

func (v *view) kv() {
	var namespaces map[string]map[string]string
	v.get("/v1/kv", &namespaces)
	for _, name := range slices.Sorted(maps.Keys(namespaces)) {
		v.add("namespace", name)
		for _, key := range slices.Sorted(maps.Keys(namespaces[name])) {
			v.add("kv", name, key, fmt.Sprintf("%q", namespaces[name][key]))
		}
	}
}

func (v *view) history() {
	var history struct{ Events []object }
	v.get("/v1/events", &history)
	for _, e := range history.Events {
		at, err := time.Parse(time.RFC3339, fmt.Sprint(e["time"]))
		v.err = cmp.Or(v.err, err)
		v.add("event", e["kind"], e["index"], at.UTC().Format(time.RFC3339Nano),
			e.fields("title detail why broker address topics more_topics namespace key setting member client program peer"))
	}
}

func (v *view) add(words ...any) {
	if v.err == nil {
		v.lines = append(v.lines, strings.TrimSpace(fmt.Sprintln(words...)))
	}
}

func (v *view) list(path string) (list []object) {
	v.get(path, &list)
	return list
}

func (v *view) get(path string, into any) {
	if v.err != nil {
		return
	}
	var body []byte
	if body, v.err = call(v.ctx, v.node, http.MethodGet, path, nil); v.err != nil {
		return
	}
	d := json.NewDecoder(bytes.NewReader(body))
	d.UseNumber()
	if err := d.Decode(into); err != nil {
		v.err = fmt.Errorf("GET %s: %w", path, err)
	}
}

// fields returns the given fields as name=value, and leaves out the missing ones. Blanks separate the names.
func (o object) fields(names string) string {
	var words []string
	for name := range strings.FieldsSeq(names) {
		if value, found := o[name]; found {
			text, _ := json.Marshal(value) // cannot fail, because the value was decoded from JSON
			words = append(words, name+"="+string(text))
		}
	}
	return strings.Join(words, " ")
}
