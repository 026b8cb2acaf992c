package httpapi

import (
	"context"
	"net/http"
	"net/netip"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"namesrv/admin/api"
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
	// stale because there is no leader, the call executes the given function.
	Reading func(ctx context.Context, unconfirmed func()) context.Context
	// Changing returns a context for changing replicated data. The arguments are the network address of the client that
	// has requested the change, and the name of its program. The history of changes shows both.
	Changing func(ctx context.Context, client, program string) context.Context
	Timeout  time.Duration // time limit for most API calls; membership changes and snapshots have more time
	// Resolve returns the IP addresses of a host name, like the method LookupNetIP of net.Resolver.
	Resolve func(ctx context.Context, network, host string) ([]netip.Addr, error)
	Logger  hclog.Logger // receives all log lines, including the audit log
}

// handler has the API calls that need no state of their own.
type handler struct{ *callRunner }

// NewHandler returns the handler for all paths of the HTTP port.
func NewHandler(cfg Config) http.Handler {
	h := &handler{newCalls(cfg)}
	guard := &authenticator{token: cfg.Token, audit: h.audit}
	addresses := &addressServer{cluster: cfg.Cluster, views: cfg.Views, lookup: cfg.Resolve, log: cfg.Logger}

	mux := http.NewServeMux()
	mux.HandleFunc("GET /livez", livez)
	mux.HandleFunc("GET /readyz", h.readyz)
	mux.Handle("GET /metrics", promhttp.HandlerFor(cfg.Gatherer, promhttp.HandlerOpts{MaxRequestsInFlight: maxScrapes}))
	mux.Handle("GET /rocketmq/{group}", addresses)
	mux.Handle("/v1/", guard.protect(h.api()))
	mux.Handle("/", cfg.Pages)
	local := guard.localOnly(mux)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Content-Type-Options", "nosniff") // keeps browsers from interpreting a stored value as a page or a script
		local.ServeHTTP(w, r)
	})
}

// api returns the handler for all paths under /v1.
func (h *handler) api() http.Handler {
	events, backups := newEventServer(h.callRunner), &backupServer{callRunner: h.callRunner}
	mux := http.NewServeMux()
	mux.Handle("GET /v1/members", h.readHandler(listCall(h.Cluster.Members)))
	mux.Handle("POST /v1/members", h.changeWithin(memberTimeout, "join", h.join))
	mux.Handle("DELETE /v1/members/{id}", h.changeWithin(memberTimeout, "remove member", h.remove))
	mux.Handle("POST /v1/members/{id}/promote", h.changeWithin(memberTimeout, "promote member", h.promote))
	mux.Handle("POST /v1/members/{id}/demote", h.changeWithin(memberTimeout, "demote member", h.demote))
	mux.Handle("POST /v1/leader", h.changeWithin(memberTimeout, "transfer leadership", h.transfer))
	mux.Handle("GET /v1/health", h.readUnmarked(h.health))
	mux.Handle("GET /v1/findings", h.readHandler(h.findings))
	mux.Handle("GET /v1/verdict", h.readUnmarked(h.verdict))
	mux.Handle("GET /v1/events", events.readOrStream())
	mux.Handle("GET /v1/status", h.readUnmarked(h.status))
	mux.Handle("GET /v1/debug/pprof/goroutine", h.fewDownloads("goroutine profiles", profileHandler("goroutine")))
	mux.Handle("GET /v1/debug/pprof/heap", h.fewDownloads("heap profiles", profileHandler("heap")))
	mux.Handle("GET /v1/debug/pprof/profile", profileHandler(cpuProfile))
	mux.Handle("GET /v1/kv", h.fewAtATime(h.readHandler(h.allKV)))
	mux.HandleFunc("POST /v1/kv", h.putKVBatch)
	mux.Handle("GET /v1/config", h.readHandler(listCall(h.Tables.Settings)))
	mux.Handle("PATCH /v1/config", h.changeHandler("set config", h.setSettings))
	mux.Handle("GET /v1/access", h.fewAtATime(h.readHandler(h.accessOverview)))
	mux.Handle("PUT /v1/access", h.changeHandler("apply access policy", h.applyPolicy))
	mux.Handle("DELETE /v1/access", h.changeHandler("remove access policy", h.removePolicy))
	mux.Handle("GET /v1/views", h.fewAtATime(h.readHandler(h.listViews)))
	mux.Handle("GET /v1/views/{view}/topics/{topic}/route", h.readHandler(h.routeInView))
	mux.Handle("PUT /v1/views/{view}/{key}", h.changeHandler("set view entry", h.setViewEntry))
	mux.Handle("DELETE /v1/views/{view}/{key}", h.changeHandler("remove view entry", h.removeFromView))
	mux.Handle("DELETE /v1/views/{view}", h.changeHandler("remove view", h.removeFromView))
	mux.Handle("GET /v1/snapshot", h.fewDownloads("backups", http.HandlerFunc(backups.saveSnapshot)))
	mux.HandleFunc("PUT /v1/snapshot", backups.restoreSnapshot)
	mux.Handle("GET /v1/snapshot/restore", h.readHandler(backups.restoreState))
	mux.Handle("GET /v1/kv/{ns}", h.fewAtATime(h.readHandler(h.listKV)))
	mux.Handle("GET /v1/kv/{ns}/{key}", h.readHandler(h.getKV))
	mux.Handle("PUT /v1/kv/{ns}/{key}", h.changeHandler("put kv", h.putKV))
	mux.Handle("DELETE /v1/kv/{ns}/{key}", h.changeHandler("delete kv", h.deleteKV))
	mux.Handle("GET /v1/kv-entry", namesFromQuery(h.readHandler(h.getKV)))
	mux.Handle("PUT /v1/kv-entry", namesFromQuery(h.changeHandler("put kv", h.putKV)))
	mux.Handle("DELETE /v1/kv-entry", namesFromQuery(h.changeHandler("delete kv", h.deleteKV)))
	mux.Handle("GET /v1/topics", h.fewAtATime(h.readHandler(listCall(h.Tables.Topics))))
	mux.Handle("GET /v1/topics/{topic}/route", h.readHandler(h.route))
	mux.Handle("DELETE /v1/topics/{topic}", h.changeHandler("delete topic", h.deleteTopic))
	mux.Handle("GET /v1/topics/{topic}/undelete", h.readHandler(h.undeletePlan))
	mux.Handle("POST /v1/topics/{topic}/undelete", h.changeWithin(restoreTimeout, "undelete topic", h.undeleteTopic))
	mux.Handle("GET /v1/system-topics", h.fewAtATime(h.readHandler(listCall(h.Tables.SystemTopics))))
	mux.Handle("GET /v1/stopped-brokers", h.fewAtATime(h.readHandler(listCall(h.Tables.StoppedBrokers))))
	mux.Handle("GET /v1/topic-types", h.fewAtATime(h.readHandler(h.topicTypes)))
	mux.Handle("GET /v1/key-moves", h.fewAtATime(h.readHandler(h.keyMoves)))
	mux.Handle("POST /v1/key-moves", h.fewAtATime(h.readHandler(h.keyMovesOfKV)))
	mux.Handle("GET /v1/unknown-topics", h.readHandler(h.unknownTopics))
	mux.Handle("GET /v1/unused-topics", h.fewAtATime(h.readHandler(h.unusedTopics)))
	mux.Handle("GET /v1/clients", h.readHandler(h.clients))
	mux.Handle("GET /v1/brokers", h.fewAtATime(h.readHandler(h.brokers)))
	mux.Handle("DELETE /v1/brokers/{address}", h.changeHandler("evict broker", h.evict))
	mux.Handle("POST /v1/brokers/{name}/wipe-write", h.changeHandler("wipe write permission", countCall(h.Tables.WipeWrite)))
	mux.Handle("POST /v1/brokers/{name}/add-write", h.changeHandler("add write permission", countCall(h.Tables.AddWrite)))
	mux.Handle("GET /v1/brokers/{name}/drain", h.fewAtATime(h.readHandler(h.drainEffect)))
	mux.Handle("POST /v1/brokers/{name}/drain", h.changeHandler("drain broker", h.drain))
	mux.Handle("POST /v1/brokers/{name}/undrain", h.changeHandler("undrain broker", h.undrain))
	mux.Handle("GET /v1/brokers/{name}/writers", h.readHandler(h.writers))
	restoreTopics := h.changeWithin(restoreTimeout, "restore topics", h.restoreTopics)
	mux.Handle("POST /v1/brokers/{name}/restore-topics", restoreTopics)
	mux.Handle("POST /v1/brokers/{name}/restore-topics/perm/{perm}", restoreTopics)
	mux.Handle("POST /v1/brokers/{name}/restore-topics/type/{type}", restoreTopics)
	mux.Handle("POST /v1/brokers/{name}/restore-topics/perm/{perm}/type/{type}", restoreTopics)
	mux.Handle("GET /v1/brokers/{name}/restore-topics", h.fewAtATime(h.readHandler(h.restorePlan)))
	mux.Handle("POST /v1/brokers/{name}/forget-topics", h.changeHandler("forget lost topics", countCall(h.Tables.ForgetLostTopics)))
	mux.Handle("GET /v1/replicas", h.fewAtATime(h.readHandler(listCall(h.Tables.ControllerGroups))))
	mux.Handle("POST /v1/replicas/{name}/master/{id}", h.changeWithin(electTimeout, "elect master", h.electMaster))
	mux.Handle("DELETE /v1/replicas/{name}", h.changeHandler("clean brokers", h.cleanMembers))
	mux.HandleFunc("/v1/", func(w http.ResponseWriter, r *http.Request) {
		fail(w, failure(api.KindNotFound, api.NoSuchCall+": %s %s", r.Method, r.URL.EscapedPath()))
	})
	return mux
}
