package httpapi

import (
	"context"
	"errors"
	"net/http"
	"strconv"
	"strings"
	"time"

	"namesrv/admin/api"
	"namesrv/internal/advice"
	"namesrv/internal/nameserver"
	"namesrv/internal/nameserver/peerpb"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/toolkit/diagnose/doctor"
	"namesrv/internal/toolkit/diagnose/inspect"
	"namesrv/internal/toolkit/restore"
	"namesrv/internal/toolkit/web"
	"namesrv/remoting/protocol"
)

// restoreTimeout is the time limit for a call that creates topics at brokers.
const restoreTimeout = 20 * time.Second

// Toolkit serves the calls and pages of the operator's toolkit. This file is the only one in the package that imports it.
type Toolkit struct {
	peer      *Peer
	inspector *inspect.Inspector
	restorer  *restore.Restorer
}

// NewToolkit connects the toolkit to a peer.
func NewToolkit(p *Peer, d *doctor.Doctor, r *restore.Restorer) *Toolkit {
	inspector := &inspect.Inspector{Source: pageSource{p}, Status: p.status, Store: p.Service.Store, Doctor: d}
	return &Toolkit{peer: p, inspector: inspector, restorer: r}
}

func (t *Toolkit) addRoutes(mux *http.ServeMux, h *callRunner) {
	mux.Handle("GET /v1/findings", h.readHandler(t.findings))
	mux.Handle("GET /v1/verdict", h.readUnmarked(t.verdict))
	mux.Handle("GET /v1/topics/{topic}/explanation", h.readHandler(t.explainTopic))
	mux.Handle("GET /v1/topics/{topic}/undelete", h.readHandler(t.undeletePlan))
	mux.Handle("POST /v1/topics/{topic}/undelete", h.changeWithin(restoreTimeout, "undelete topic", t.undeleteTopic))
	mux.Handle("GET /v1/topic-types", h.fewAtATime(h.readHandler(t.topicTypes)))
	mux.Handle("GET /v1/preview", h.fewAtATime(h.readHandler(t.preview)))
	mux.Handle("POST /v1/preview", h.fewAtATime(h.readHandler(t.previewKV)))
	mux.Handle("GET /v1/key-moves", h.fewAtATime(h.readHandler(keyMovesOf(t.preview))))
	mux.Handle("POST /v1/key-moves", h.fewAtATime(h.readHandler(keyMovesOf(t.previewKV))))
	mux.Handle("GET /v1/brokers/{name}/explanation", h.readHandler(t.explainBroker))
	mux.Handle("GET /v1/brokers/{name}/drain", h.fewAtATime(h.readHandler(t.drainEffect)))
	restoreTopics := h.changeWithin(restoreTimeout, "restore topics", t.restoreTopics)
	mux.Handle("POST /v1/brokers/{name}/restore-topics", restoreTopics)
	mux.Handle("POST /v1/brokers/{name}/restore-topics/perm/{perm}", restoreTopics)
	mux.Handle("POST /v1/brokers/{name}/restore-topics/type/{type}", restoreTopics)
	mux.Handle("POST /v1/brokers/{name}/restore-topics/perm/{perm}/type/{type}", restoreTopics)
	mux.Handle("GET /v1/brokers/{name}/restore-topics", h.fewAtATime(h.readHandler(t.restorePlan)))
}

func (t *Toolkit) webUI(token string) http.Handler {
	cfg := t.peer.Config
	return web.New(web.Config{
		Source: webSource{pageSource{t.peer}, t.inspector}, NodeID: cfg.NodeID, Token: token,
		HTTPS: cfg.AdminCert != "", KeepOpen: KeepOpen,
		Models: &t.inspector.Doctor.Models, Slots: t.inspector.Doctor.Slots,
	})
}

// webSource implements web.Source.
type webSource struct {
	pageSource
	inspector *inspect.Inspector
}

func (s webSource) Check(ctx context.Context) *web.Diagnosis { return s.inspector.CheckForPage(ctx) }

func (s webSource) FindClients(ctx context.Context, f web.ClientFilter) api.ClientList {
	filter := &peerpb.ListClients{Topic: f.Topic, Text: f.Text, Address: f.Address}
	return s.clientList(nameserver.QueryClients(ctx, s.Node, filter))
}

func (t *Toolkit) verdict(r *http.Request) (any, error) { return t.inspector.Verdict(r.Context()), nil }

func (t *Toolkit) findings(r *http.Request) (any, error) {
	return t.inspector.Findings(r.Context(), r.URL.Query().Get("broker"), r.URL.Query().Get("topic"))
}

func (t *Toolkit) explainTopic(r *http.Request) (any, error) {
	return t.inspector.ExplainTopic(r.Context(), r.PathValue("topic"))
}

func (t *Toolkit) explainBroker(r *http.Request) (any, error) {
	return t.inspector.ExplainBroker(r.Context(), r.PathValue("name"))
}

func (t *Toolkit) topicTypes(r *http.Request) (any, error) {
	return t.inspector.TopicTypes(r.Context(), r.URL.Query().Get("topic"))
}

func (t *Toolkit) drainEffect(r *http.Request) (any, error) {
	return t.inspector.DrainEffect(r.Context(), r.PathValue("name"))
}

func (t *Toolkit) preview(r *http.Request) (any, error) {
	query := r.URL.Query()
	op := api.Operation{Action: api.Action(query.Get("action")), Name: query.Get("name"), Value: query.Get("value")}
	return t.inspector.Preview(r.Context(), op)
}

func (t *Toolkit) previewKV(r *http.Request) (any, error) {
	entries, err := decodeKVBatch(r)
	if err != nil {
		return nil, err
	}
	return t.inspector.PreviewKV(r.Context(), entries)
}

// keyMovesOf reduces a preview to its moved keys. An unknown broker moves none.
func keyMovesOf(preview callFunc) callFunc {
	return func(r *http.Request) (any, error) {
		response, err := preview(r)
		if failed, ok := errors.AsType[*api.Error](err); ok && failed.Kind == api.KindNotFound {
			return api.KeyMoves{}, nil
		}
		p, _ := response.(api.Preview)
		return p.KeyMoves, err
	}
}

// restoreTopics takes its options from the path, because a peer would silently ignore a query parameter
// that it does not know.
func (t *Toolkit) restoreTopics(r *http.Request) (any, error) {
	if r.URL.Query().Has("perm") {
		return nil, failure(api.KindBadRequest, "put the permission in the path, as in restore-topics/perm/6")
	}
	if r.URL.Query().Has("type") {
		return nil, failure(api.KindBadRequest, "put the type in the path, as in restore-topics/type/NORMAL")
	}
	options, err := parseRestoreOptions(r.PathValue)
	if err != nil {
		return nil, err
	}
	if options.Groups, err = namedGroups(r, true); err != nil {
		return nil, err
	}
	done, err := t.restorer.RestoreTopics(r.Context(), r.PathValue("name"), options)
	return done.Response(), advice.AddOnCertificate(err)
}

func (t *Toolkit) restorePlan(r *http.Request) (any, error) {
	options, err := parseRestoreOptions(r.URL.Query().Get)
	if err != nil {
		return nil, err
	}
	view, err := t.peer.Service.Read(r.Context(), store.Stored)
	if err != nil {
		return nil, err
	}
	plan, err := restore.PlanRestore(view.State, r.PathValue("name"), options)
	return plan.Response(), err
}

func (t *Toolkit) undeleteTopic(r *http.Request) (any, error) {
	options, err := parseRestoreOptions(r.URL.Query().Get)
	if err != nil {
		return nil, err
	}
	if options.Groups, err = namedGroups(r, false); err != nil {
		return nil, err
	}
	done, err := shownUndeletion(t.restorer.UndeleteTopic(r.Context(), r.PathValue("topic"), options))
	created := 0
	for _, b := range done.Brokers {
		if b.State == api.UndeleteCreated {
			created++
		}
	}
	addAuditFields(r, "brokers", len(done.Brokers), "created", created)
	return done, err
}

func (t *Toolkit) undeletePlan(r *http.Request) (any, error) {
	options, err := parseRestoreOptions(r.URL.Query().Get)
	if err != nil {
		return nil, err
	}
	view, err := t.peer.Service.Read(r.Context(), store.Routes)
	if err != nil {
		return nil, err
	}
	return shownUndeletion(restore.PlanUndelete(view.State, r.PathValue("topic"), options))
}

func shownUndeletion(u restore.Undeletion, err error) (api.Undeletion, error) {
	if err != nil {
		return api.Undeletion{}, err
	}
	return u.Response(), nil
}

func namedGroups(r *http.Request, withTopic bool) ([]string, error) {
	options := api.RestoreTopicsOptions{Groups: strings.Join(r.URL.Query()["group"], ",")}
	if err := options.CheckGroups(withTopic); err != nil {
		return nil, failure(api.KindBadRequest, "%v", err)
	}
	return options.GroupNames(), nil
}

func parseRestoreOptions(param func(name string) string) (restore.Options, error) {
	perm, _ := strconv.Atoi(param("perm"))
	options := restore.Options{Perm: int32(perm), Type: protocol.ParseMessageType(param("type"))}
	switch {
	case param("perm") != "" && !api.IsPermission(perm):
		return options, failure(api.KindBadRequest, "perm must be 2, 4 or 6")
	case param("type") != "" && !options.Type.IsSet():
		return options, failure(api.KindBadRequest, "type must be a message type, such as NORMAL or FIFO")
	}
	return options, nil
}
