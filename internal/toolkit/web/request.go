package web

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"namesrv/admin/api"
	"namesrv/fsm"
	"namesrv/internal/toolkit/diagnose/findings"
	"namesrv/internal/toolkit/diagnose/fleet"
	"namesrv/internal/util/shell"
)

// pageRequest is one request for a page, with the data that most pages need. Templates use its exported fields and methods.
type pageRequest struct {
	ctx    context.Context
	path   func(key string) string // value of a variable part of the URL path
	query  url.Values
	source limitedSource
	model  *fleet.Model // of State

	State  *fsm.State
	Status api.Status
	Check  *Diagnosis
	Now    time.Time

	CanSignOut bool // whether the viewer had to sign in

	about map[api.Object][]api.Finding // problems of each object

	// These fields are computed when a page first needs them.
	system *fsm.SystemTopics // see systemTopics
	roster func() fleet.Roster
}

func (p *Pages) newVisit(ctx context.Context, r *http.Request, state *fsm.State, check *Diagnosis) (*pageRequest, error) {
	status, err := p.Source.Status(ctx)
	if err != nil {
		return nil, err
	}
	source := limitedSource{p.Source, p}
	v := &pageRequest{ctx: ctx, path: r.PathValue, query: r.URL.Query(), source: source,
		State: state, Status: status, Check: check, Now: time.Now(), about: make(map[api.Object][]api.Finding)}
	v.model = p.Models.Of(state)
	v.roster = sync.OnceValue(func() fleet.Roster { return fleet.RosterOf(state, source.Stored(), v.Check.Input.Heartbeats) })
	p.prepareFrame(v)
	for _, f := range findings.Expanded(v.Check.Findings) {
		for _, o := range f.About {
			if f.Blames(o) {
				v.about[o] = append(v.about[o], f.Finding)
			}
		}
	}
	return v, nil
}

// Known reports whether the page shows data of the cluster. It returns false for the sign-in form,
// and for some error messages.
func (v *pageRequest) Known() bool { return v != nil }

// Brand returns the text in the top left corner. It names the RocketMQ cluster if there is only one.
func (v *pageRequest) Brand() string {
	const several = "namesrv"
	if v == nil {
		return several
	}
	cluster := ""
	for g := range v.State.BrokerGroups() {
		if cluster != "" && cluster != g.Cluster {
			return several
		}
		cluster = g.Cluster
	}
	if cluster == "" {
		return several
	}
	return "Cluster " + name(cluster)
}

// JoinCommand returns the command that adds this peer to a cluster.
func (v *pageRequest) JoinCommand() string {
	return shell.Command("namesrv cluster join", v.Status.ID, v.Status.Peer)
}

// sinceText returns how long ago something happened, or "" if it never did.
func (v *pageRequest) sinceText(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return formatDuration(v.Now.Sub(t))
}

// notFound returns the error for a page about a broker, topic or other object that does not exist.
func notFound(text string) error { return &api.Error{Kind: api.KindNotFound, Message: text} }

// healthLabel says in a few words how the cluster, a broker, a topic or a peer is doing, such as "no master".
type healthLabel struct {
	Color string // class in style.css: good, warn or bad; "" if the state is neither
	Word  string
}

// compare orders conditions, the worst first.
func (c healthLabel) compare(other healthLabel) int {
	colors := []string{"bad", "warn", "good", ""}
	return cmp.Or(cmp.Compare(slices.Index(colors, c.Color), slices.Index(colors, other.Color)), strings.Compare(c.Word, other.Word))
}

// problemsOf returns the problems of a broker, topic or other object, and a text with their number, such as "2
// problems". The text is empty if there are none.
func (v *pageRequest) problemsOf(kind, name string) ([]api.Finding, healthLabel) {
	found := v.about[api.Object{Kind: kind, Name: name}]
	if len(found) == 0 {
		return nil, healthLabel{}
	}
	return found, healthLabel{colorOf(found), countOf(len(found), "problem")}
}

// colorOf returns the color in which a page shows the given problems. It is "bad" if one of them already affects
// producers or consumers, or makes the cluster weaker than it should be. Otherwise, it is "warn".
func colorOf(found []api.Finding) string {
	if slices.ContainsFunc(found, func(f api.Finding) bool { return f.Broken }) {
		return "bad"
	}
	return "warn"
}

// containsText reports whether a name contains a text. Upper and lower case do not matter.
func containsText(name, text string) bool {
	return text == "" || strings.Contains(strings.ToLower(name), strings.ToLower(text))
}
