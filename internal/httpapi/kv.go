package httpapi

import (
	"cmp"
	"context"
	"errors"
	"net/http"

	"namesrv/admin/api"
	"namesrv/internal/nameserver/store"
)

func (h *handler) listKV(r *http.Request) (any, error) {
	namespace := r.PathValue("ns")
	values, found, err := h.Peer.Service.ListKV(r.Context(), namespace)
	if err == nil && !found {
		err = failure(api.KindNotFound, "no namespace %q", namespace)
	}
	return values, h.Peer.preferRemoval(r.Context(), err)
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
	value, found, err := h.Peer.Service.GetKV(r.Context(), namespace, key)
	if err == nil && !found {
		err = failure(api.KindNotFound, "no key %q in namespace %q", key, namespace)
	}
	entry := map[string]string{"namespace": namespace, "key": key, "value": value} // as api.KV, but written in parts
	return entry, h.Peer.preferRemoval(r.Context(), err)
}

func (h *handler) putKV(r *http.Request) (any, error) {
	value, err := decodeValue(r)
	if err != nil {
		return nil, err
	}
	return nil, h.Peer.Service.PutKV(r.Context(), r.PathValue("ns"), r.PathValue("key"), value)
}

func (h *handler) deleteKV(r *http.Request) (any, error) {
	return nil, h.Peer.Service.DeleteKV(r.Context(), r.PathValue("ns"), r.PathValue("key"))
}

// preferRemoval replaces ErrOldKV, which suggests that the cluster is down, with the error that explains a removal.
func (p *Peer) preferRemoval(ctx context.Context, err error) error {
	if !errors.Is(err, store.ErrOldKV) || !p.Node.SeemsRemoved() {
		return err
	}
	_, removal := p.Node.ReadIndex(ctx)
	return cmp.Or(removal, err)
}
