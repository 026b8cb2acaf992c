package httpapi

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"

	"namesrv/admin/api"
)

func (h *handler) status(r *http.Request) (any, error) {
	status, err := h.Cluster.Status(r.Context())
	status.NotReady = h.Cluster.NotReady()
	status.Ready = len(status.NotReady) == 0
	return status, err
}

func (h *handler) findings(r *http.Request) (any, error) {
	query := r.URL.Query()
	if broker := query.Get("broker"); broker != "" {
		return h.Cluster.Findings(r.Context(), api.Object{Kind: "broker", Name: broker})
	}
	return h.Cluster.Findings(r.Context(), api.Object{Kind: "topic", Name: query.Get("topic")})
}

func (h *handler) verdict(r *http.Request) (any, error) { return h.Cluster.Verdict(r.Context()) }

func (h *handler) listKV(r *http.Request) (any, error) {
	namespace := r.PathValue("ns")
	values, found, err := h.Tables.ListKV(r.Context(), namespace)
	if err == nil && !found {
		err = failure(api.KindNotFound, "no namespace %q", namespace)
	}
	return values, err
}

// namesFromQuery passes the namespace and key in the query to a handler that expects them in the path. Unlike a path
// segment, a query parameter can be empty.
func namesFromQuery(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		query := r.URL.Query()
		for _, name := range []string{"ns", "key"} {
			if !query.Has(name) {
				fail(w, failure(api.KindBadRequest, "the query parameter %q is missing", name))
				return
			}
			r.SetPathValue(name, query.Get(name))
		}
		next.ServeHTTP(w, r)
	})
}

func (h *handler) getKV(r *http.Request) (any, error) {
	namespace, key := r.PathValue("ns"), r.PathValue("key")
	value, found, err := h.Tables.GetKV(r.Context(), namespace, key)
	if err == nil && !found {
		err = failure(api.KindNotFound, "no key %q in namespace %q", key, namespace)
	}
	return map[string]string{"namespace": namespace, "key": key, "value": value}, err // same fields as in the JSON of type KV
}

func (h *handler) putKV(r *http.Request) (any, error) {
	value, err := decodeValue(r)
	if err != nil {
		return nil, err
	}
	return nil, h.Tables.PutKV(r.Context(), r.PathValue("ns"), r.PathValue("key"), value)
}

func (h *handler) deleteKV(r *http.Request) (any, error) {
	return nil, h.Tables.DeleteKV(r.Context(), r.PathValue("ns"), r.PathValue("key"))
}

func (h *handler) route(r *http.Request) (any, error) {
	topic := r.PathValue("topic")
	route, found, err := h.Tables.Route(r.Context(), topic)
	if err == nil && !found {
		err = failure(api.KindNotFound, "no route for topic %q", topic)
	}
	return route, err
}

func (h *handler) topicTypes(r *http.Request) (any, error) {
	return h.Tables.TopicTypes(r.Context(), r.URL.Query().Get("topic"))
}

func (h *handler) deleteTopic(r *http.Request) (any, error) {
	return nil, h.Tables.DeleteTopic(r.Context(), r.PathValue("topic"), r.URL.Query().Get("cluster"))
}

func (h *handler) brokers(r *http.Request) (any, error) {
	brokers, err := h.Tables.Brokers(r.Context())
	slices.SortStableFunc(brokers, func(a, b api.Broker) int {
		return cmp.Or(cmp.Compare(a.Cluster, b.Cluster), cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID))
	})
	return brokers, err
}

func (h *handler) keyMoves(r *http.Request) (any, error) {
	query := r.URL.Query()
	op := api.Operation{Action: api.Action(query.Get("action")), Name: query.Get("name"), Value: query.Get("value")}
	return h.Tables.KeyMoves(r.Context(), op)
}

func (h *handler) evict(r *http.Request) (any, error) {
	return h.Tables.Evict(r.Context(), r.PathValue("address"), r.URL.Query().Get("broker"))
}

// listCall returns an API call that answers with the list from getList.
func listCall[T any](getList func(context.Context) ([]T, error)) callFunc {
	return func(r *http.Request) (any, error) {
		return getList(r.Context())
	}
}

// countCall returns an API call that changes a broker, and answers with the number from changeBroker. The name of the
// broker is in the URL.
func countCall(changeBroker func(ctx context.Context, broker string) (int, error)) callFunc {
	return func(r *http.Request) (any, error) {
		count, err := changeBroker(r.Context(), r.PathValue("name"))
		return api.CountBody{Count: count}, err
	}
}

func (h *handler) allKV(r *http.Request) (any, error) {
	return h.Tables.AllKV(r.Context())
}

func (h *handler) setSettings(r *http.Request) (any, error) {
	var changes map[string]string
	if err := decode(r, &changes); err != nil {
		return nil, err
	}
	if len(changes) == 0 {
		return nil, failure(api.KindBadRequest, "the request body contains no settings")
	}
	addAuditFields(r, "settings", strings.Join(slices.Sorted(maps.Keys(changes)), ","))
	return nil, h.Tables.SetSettings(r.Context(), changes)
}
