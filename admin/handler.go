package admin

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/netip"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"namesrv/admin/api"
	"namesrv/internal/loglimit"
)

const (
	memberTimeout  = 30 * time.Second // time limit for changes of the cluster membership, which may need a new leader first
	electTimeout   = 55 * time.Second // time limit for all attempts to move a master; the command waits a minute
	restoreTimeout = 20 * time.Second // time limit for creating topics at a broker
	maxScrapes     = 4                // maximum number of concurrent requests for /metrics
)

// Config configures the handler for the HTTP port.
type Config struct {
	Cluster  Cluster
	Tables   Tables
	Access   Access
	Views    AddressViews
	Gatherer prometheus.Gatherer // source of the metrics for /metrics
	Token    string              // token that requests to /v1 must contain; "" if no token is required
	Pages    http.Handler        // serves the web pages: all paths that this package does not serve itself
	// Translate is called with each error that a method of Cluster or Tables returns. Its result is the error that
	// the client of the HTTP API gets.
	Translate func(error) error
	// Reading returns the context for a call of Tables that reads replicated data. If the result of this call may be
	// outdated because there is no leader, the call executes the given function.
	Reading func(ctx context.Context, unconfirmed func()) context.Context
	// Changing returns a context for changing replicated data. The arguments are the network address of the client that
	// has requested the change, and the name of its program. The history of changes shows both.
	Changing func(ctx context.Context, client, program string) context.Context
	Timeout  time.Duration // time limit for most API calls; membership changes and snapshots have more time
	// Resolve returns the IP addresses of a host name, like the method LookupNetIP of net.Resolver.
	Resolve func(ctx context.Context, network, host string) ([]netip.Addr, error)
	Logger  hclog.Logger // receives all log lines, including the audit log
}

// handler serves the HTTP port of one peer.
type handler struct {
	Config
	audit    hclog.Logger
	denied   loglimit.Limit // limits the log lines about denied changes
	caughtUp atomic.Bool    // whether this peer has been ready at least once since its start; see nsaddr
	backlogs chan struct{}  // contains an element for each subscriber that is receiving events of the past at the moment
	lists    chan struct{}  // contains an element for each client that is getting a long list at the moment, see fewAtATime
	newest   sharedMessage  // latest message with new events, which all subscribers get

	subscribers subscribers     // clients that get each new event
	restores    runningRestores // restores that this peer is working on

	// This field contains the addresses of members whose host names could not be resolved, so that each is logged only
	// once.
	unresolved sync.Map
}

// NewHandler returns the handler for all paths of the HTTP port.
func NewHandler(cfg Config) http.Handler {
	h := &handler{Config: cfg, audit: cfg.Logger.Named("audit"), backlogs: make(chan struct{}, maxBacklogs), lists: make(chan struct{}, maxLists),
		subscribers: subscribers{changed: cfg.Tables.Changed}}

	mux := http.NewServeMux()
	mux.HandleFunc("GET /livez", livez)
	mux.HandleFunc("GET /readyz", h.readyz)
	mux.Handle("GET /metrics", promhttp.HandlerFor(cfg.Gatherer, promhttp.HandlerOpts{MaxRequestsInFlight: maxScrapes}))
	mux.HandleFunc("GET /rocketmq/{group}", h.nsaddr)
	mux.Handle("/v1/", h.guard(h.api()))
	mux.Handle("/", cfg.Pages)
	local := h.localOnly(mux)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Content-Type-Options", "nosniff") // keeps browsers from interpreting a stored value as a page or a script
		local.ServeHTTP(w, r)
	})
}

// api returns the handler for all paths under /v1.
func (h *handler) api() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /v1/members", h.readShared(listCall(h.Cluster.Members)))
	mux.Handle("POST /v1/members", h.changeWithin(memberTimeout, "join", h.join))
	mux.Handle("DELETE /v1/members/{id}", h.changeWithin(memberTimeout, "remove member", h.remove))
	mux.Handle("POST /v1/members/{id}/promote", h.changeWithin(memberTimeout, "promote member", h.promote))
	mux.Handle("POST /v1/members/{id}/demote", h.changeWithin(memberTimeout, "demote member", h.demote))
	mux.Handle("POST /v1/leader", h.changeWithin(memberTimeout, "transfer leadership", h.transfer))
	mux.Handle("GET /v1/health", h.readHandler(h.health))
	mux.Handle("GET /v1/findings", h.readShared(h.findings))
	mux.Handle("GET /v1/verdict", h.readHandler(h.verdict))
	mux.Handle("GET /v1/events", h.readOrStream())
	mux.Handle("GET /v1/status", h.readHandler(h.status))
	mux.Handle("GET /v1/kv", h.fewAtATime(h.readHandler(h.allKV)))
	mux.Handle("GET /v1/config", h.readShared(listCall(h.Tables.Settings)))
	mux.Handle("PATCH /v1/config", h.changeHandler("set config", h.setSettings))
	mux.Handle("GET /v1/access", h.fewAtATime(h.readHandler(h.accessOverview)))
	mux.Handle("PUT /v1/access", h.changeHandler("apply access policy", h.applyPolicy))
	mux.Handle("DELETE /v1/access", h.changeHandler("remove access policy", h.removePolicy))
	mux.Handle("GET /v1/views", h.fewAtATime(h.readShared(h.listViews)))
	mux.Handle("GET /v1/views/{view}/topics/{topic}/route", h.readShared(h.routeInView))
	mux.Handle("PUT /v1/views/{view}/{key}", h.changeHandler("set view entry", h.setViewEntry))
	mux.Handle("DELETE /v1/views/{view}/{key}", h.changeHandler("remove view entry", h.removeFromView))
	mux.Handle("DELETE /v1/views/{view}", h.changeHandler("remove view", h.removeFromView))
	mux.HandleFunc("GET /v1/snapshot", h.saveSnapshot)
	mux.HandleFunc("PUT /v1/snapshot", h.restoreSnapshot)
	mux.Handle("GET /v1/snapshot/restore", h.readHandler(h.restoreState))
	mux.Handle("GET /v1/kv/{ns}", h.fewAtATime(h.readShared(h.listKV)))
	mux.Handle("GET /v1/kv/{ns}/{key}", h.readShared(h.getKV))
	mux.Handle("PUT /v1/kv/{ns}/{key}", h.changeHandler("put kv", h.putKV))
	mux.Handle("DELETE /v1/kv/{ns}/{key}", h.changeHandler("delete kv", h.deleteKV))
	mux.Handle("GET /v1/topics", h.fewAtATime(h.readShared(listCall(h.Tables.Topics))))
	mux.Handle("GET /v1/topics/{topic}/route", h.readShared(h.route))
	mux.Handle("DELETE /v1/topics/{topic}", h.changeHandler("delete topic", h.deleteTopic))
	mux.Handle("GET /v1/unknown-topics", h.readShared(h.unknownTopics))
	mux.Handle("GET /v1/unused-topics", h.readShared(h.unusedTopics))
	mux.Handle("GET /v1/clients", h.readShared(h.clients))
	mux.Handle("GET /v1/brokers", h.fewAtATime(h.readShared(h.brokers)))
	mux.Handle("DELETE /v1/brokers/{address}", h.changeHandler("evict broker", h.evict))
	mux.Handle("POST /v1/brokers/{name}/wipe-write", h.changeHandler("wipe write permission", countCall(h.Tables.WipeWrite)))
	mux.Handle("POST /v1/brokers/{name}/add-write", h.changeHandler("add write permission", countCall(h.Tables.AddWrite)))
	mux.Handle("GET /v1/brokers/{name}/drain", h.fewAtATime(h.readHandler(h.drainEffect)))
	mux.Handle("POST /v1/brokers/{name}/drain", h.changeHandler("drain broker", h.drain))
	mux.Handle("POST /v1/brokers/{name}/undrain", h.changeHandler("undrain broker", h.undrain))
	mux.Handle("GET /v1/brokers/{name}/writers", h.readHandler(h.writers))
	mux.Handle("POST /v1/brokers/{name}/restore-topics", h.changeWithin(restoreTimeout, "restore topics", h.restoreTopics))
	mux.Handle("POST /v1/brokers/{name}/forget-topics", h.changeHandler("forget lost topics", countCall(h.Tables.ForgetLostTopics)))
	mux.Handle("GET /v1/replicas", h.fewAtATime(h.readHandler(listCall(h.Tables.ReplicaGroups))))
	mux.Handle("POST /v1/replicas/{name}/master/{id}", h.changeWithin(electTimeout, "elect master", h.electMaster))
	mux.Handle("DELETE /v1/replicas/{name}", h.changeHandler("clean brokers", h.cleanReplicas))
	mux.HandleFunc("/v1/", func(w http.ResponseWriter, r *http.Request) {
		fail(w, failure(api.KindNotFound, api.NoSuchCall+": %s %s", r.Method, r.URL.EscapedPath()))
	})
	return mux
}

// call handles one API request and returns the value for the JSON answer. nil means an answer without a body.
type call func(r *http.Request) (any, error)

// readHandler serves an API call that changes nothing.
func (h *handler) readHandler(do call) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		answer, err := h.run(w, r, h.Timeout, do)
		respond(w, answer, err)
	})
}

// run executes an API call with limits for its time and the size of its body. It refuses requests with names that are
// not valid UTF-8.
func (h *handler) run(w http.ResponseWriter, r *http.Request, limit time.Duration, do call) (any, error) {
	ctx, cancel := context.WithTimeout(r.Context(), limit)
	defer cancel()
	r = r.WithContext(ctx)
	r.Body = http.MaxBytesReader(w, r.Body, api.MaxBody)
	for _, name := range []string{"ns", "key", "topic", "name", "address", "id", "view"} {
		if !utf8.ValidString(r.PathValue(name)) {
			return nil, failure(api.KindBadRequest, "a name in the path is not valid UTF-8")
		}
	}
	answer, err := do(r)
	return answer, h.Translate(err)
}

func respond(w http.ResponseWriter, answer any, err error) {
	warning, isWarning := answer.(api.Warning)
	if warning != "" {
		w.Header().Set(api.HeaderWarning, string(warning))
	}
	switch {
	case err != nil:
		fail(w, asError(err))
	case answer == nil || isWarning:
		w.WriteHeader(http.StatusNoContent)
	default:
		writeJSON(w, http.StatusOK, answer)
	}
}

func fail(w http.ResponseWriter, err *api.Error) {
	writeJSON(w, statuses[err.Kind], err)
}

// writeJSON sends an answer with value as JSON. It writes a json.RawMessage unchanged. It ignores write errors, because
// they mean that the client has disconnected.
func writeJSON(w http.ResponseWriter, status int, value any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	if encoded, ok := value.(json.RawMessage); ok {
		_, _ = w.Write(append(slices.Clip(encoded), '\n'))
		return
	}
	if events, ok := value.(api.Events); ok {
		_ = writeEvents(w, events)
		return
	}
	if writeValue(w, reflect.ValueOf(value)) == nil {
		_, _ = w.Write([]byte("\n"))
	}
}

// decodeValue reads the body of a request that sets one value.
func decodeValue(r *http.Request) (string, error) {
	var body api.PutBody
	if err := decode(r, &body); err != nil {
		return "", err
	}
	if body.Value == nil {
		return "", failure(api.KindBadRequest, `the body has no "value"`)
	}
	return *body.Value, nil
}

// decode reads the body of a request, which must contain exactly one JSON object without unknown fields.
func decode(r *http.Request, into any) error {
	body := json.NewDecoder(r.Body)
	body.DisallowUnknownFields()
	if err := body.Decode(into); err != nil {
		return badBody(err)
	}
	if _, err := body.Token(); !errors.Is(err, io.EOF) {
		return failure(api.KindBadRequest, "the body holds more than one JSON value")
	}
	return nil
}

func badBody(err error) error {
	var tooLarge *http.MaxBytesError
	if errors.As(err, &tooLarge) {
		return err
	}
	return failure(api.KindBadRequest, "the body is not what this call takes: %v", err)
}
