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
	memberTimeout = 30 * time.Second // time limit for changes of the cluster membership, which may need a new leader first
	electTimeout  = 55 * time.Second // time limit for all attempts to move a master; the command waits a minute
	maxScrapes    = 4                // maximum number of concurrent requests for /metrics
)

// Config configures the handler for the HTTP port.
type Config struct {
	Peer     *Peer
	Toolkit  *Toolkit
	Gatherer prometheus.Gatherer // source of the metrics for /metrics
	Token    string              // token for /v1, and source of the web UI's password; "" if none is required
	// Translate returns the error that a client gets for an error of the peer. It must call the function [Translate].
	Translate func(error) error
	Timeout   time.Duration // time limit for most API calls; membership changes and snapshots have more time
	// Resolve returns the IP addresses of a host name, like the method LookupNetIP of net.Resolver.
	Resolve func(ctx context.Context, network, host string) ([]netip.Addr, error)
	Logger  hclog.Logger // receives all log lines, including the audit log
}

// handler has the API calls that need no state of their own.
type handler struct{ *callRunner }

// NewHandler returns the handler for all paths of the HTTP port.
func NewHandler(cfg Config) http.Handler {
	h := &handler{newCalls(cfg, cfg.Peer.status)}
	guard := &authenticator{token: cfg.Token, audit: h.audit}
	addresses := &addressServer{peer: cfg.Peer, lookup: cfg.Resolve, log: cfg.Logger}

	mux := http.NewServeMux()
	mux.HandleFunc("GET /livez", livez)
	mux.HandleFunc("GET /readyz", h.readyz)
	mux.Handle("GET /metrics", promhttp.HandlerFor(cfg.Gatherer, promhttp.HandlerOpts{MaxRequestsInFlight: maxScrapes}))
	mux.Handle("GET /rocketmq/{group}", addresses)
	mux.Handle("/v1/", guard.protect(h.api()))
	mux.Handle("/", cfg.Toolkit.webUI(cfg.Token))
	local := guard.localOnly(mux)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Content-Type-Options", "nosniff") // keeps browsers from interpreting a stored value as a page or a script
		local.ServeHTTP(w, r)
	})
}

// api returns the handler for all paths under /v1.
func (h *handler) api() http.Handler {
	service := h.Peer.Service
	events, backups := newEventServer(h.callRunner, h.Peer), &backupServer{callRunner: h.callRunner, save: service.Save}
	mux := http.NewServeMux()
	mux.Handle("GET /v1/members", h.readHandler(plainCall(h.Peer.Node.Members)))
	mux.Handle("POST /v1/members", h.changeWithin(memberTimeout, "join", h.join))
	mux.Handle("DELETE /v1/members/{id}", h.changeWithin(memberTimeout, "remove member", h.remove))
	mux.Handle("POST /v1/members/{id}/promote", h.changeWithin(memberTimeout, "promote member", h.promote))
	mux.Handle("POST /v1/members/{id}/demote", h.changeWithin(memberTimeout, "demote member", h.demote))
	mux.Handle("POST /v1/leader", h.changeWithin(memberTimeout, "transfer leadership", h.transfer))
	mux.Handle("GET /v1/health", h.readUnmarked(h.health))
	mux.Handle("GET /v1/events", events.readOrStream())
	mux.Handle("GET /v1/status", h.readUnmarked(h.status))
	mux.Handle("GET /v1/debug/pprof/goroutine", h.fewDownloads("goroutine profiles", profileHandler("goroutine")))
	mux.Handle("GET /v1/debug/pprof/heap", h.fewDownloads("heap profiles", profileHandler("heap")))
	mux.Handle("GET /v1/debug/pprof/profile", profileHandler(cpuProfile))
	mux.Handle("GET /v1/kv", h.fewAtATime(h.readHandler(plainCall(service.AllKV))))
	mux.HandleFunc("POST /v1/kv", h.putKVBatch)
	mux.Handle("GET /v1/config", h.readHandler(plainCall(h.Peer.settings)))
	mux.Handle("PATCH /v1/config", h.changeHandler("set config", h.setSettings))
	mux.Handle("GET /v1/access", h.fewAtATime(h.readHandler(plainCall(h.Peer.accessOverview))))
	mux.Handle("PUT /v1/access", h.changeHandler("apply access policy", h.applyPolicy))
	mux.Handle("DELETE /v1/access", h.changeHandler("remove access policy", h.removePolicy))
	mux.Handle("GET /v1/views", h.fewAtATime(h.readHandler(plainCall(h.Peer.views))))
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
	mux.Handle("GET /v1/topics", h.fewAtATime(h.readHandler(plainCall(service.Topics))))
	mux.Handle("GET /v1/topics/{topic}/route", h.readHandler(h.route))
	mux.Handle("DELETE /v1/topics/{topic}", h.changeHandler("delete topic", h.deleteTopic))
	mux.Handle("GET /v1/system-topics", h.fewAtATime(h.readHandler(h.systemTopics)))
	mux.Handle("GET /v1/stopped-brokers", h.fewAtATime(h.readHandler(h.stoppedBrokers)))
	mux.Handle("GET /v1/unknown-topics", h.readHandler(plainCall(h.Peer.UnknownTopics)))
	mux.Handle("GET /v1/unused-topics", h.fewAtATime(h.readHandler(h.unusedTopics)))
	mux.Handle("GET /v1/clients", h.readHandler(h.clients))
	mux.Handle("GET /v1/brokers", h.fewAtATime(h.readHandler(h.brokers)))
	mux.Handle("DELETE /v1/brokers/{address}", h.changeHandler("evict broker", h.evict))
	mux.Handle("POST /v1/brokers/{name}/wipe-write", h.changeHandler("wipe write permission", countCall(service.WipeWrite)))
	mux.Handle("POST /v1/brokers/{name}/add-write", h.changeHandler("add write permission", countCall(service.AddWrite)))
	mux.Handle("POST /v1/brokers/{name}/drain", h.changeHandler("drain broker", h.drain))
	mux.Handle("POST /v1/brokers/{name}/undrain", h.changeHandler("undrain broker", h.undrain))
	mux.Handle("GET /v1/brokers/{name}/writers", h.readHandler(h.writers))
	mux.Handle("POST /v1/brokers/{name}/forget-topics", h.changeHandler("forget lost topics", countCall(service.ForgetLostTopics)))
	mux.Handle("GET /v1/replicas", h.fewAtATime(h.readHandler(h.replicaGroups)))
	mux.Handle("POST /v1/replicas/{name}/master/{id}", h.changeWithin(electTimeout, "elect master", h.electMaster))
	mux.Handle("DELETE /v1/replicas/{name}", h.changeHandler("clean brokers", h.cleanMembers))
	h.Toolkit.addRoutes(mux, h.callRunner)
	mux.HandleFunc("/v1/", func(w http.ResponseWriter, r *http.Request) {
		fail(w, failure(api.KindNotFound, api.NoSuchCall+": %s %s", r.Method, r.URL.EscapedPath()))
	})
	return mux
}
