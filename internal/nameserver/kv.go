package nameserver

import (
	"context"
	"errors"
	"fmt"
	"maps"

	"namesrv/fsm"
	"namesrv/fsm/history"
	"namesrv/internal/nameserver/reply"
	"namesrv/internal/nameserver/store"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// kvHandlers answers requests that read or change key-value (KV) settings.
type kvHandlers struct {
	*store.Store
	audit   *auditLog
	batches kvBatcher
	list    store.SharedBody // cached body of the last response to GET_KVLIST_BY_NAMESPACE
}

func newKVHandlers(data *store.Store, audit *auditLog) *kvHandlers {
	return &kvHandlers{
		Store: data, audit: audit,
		batches: kvBatcher{store: data, running: make(chan struct{}, 1)},
	}
}

// largeValue is the size in bytes above which a KV value counts as large, including its namespace and key. Large values
// are written one after another, because each is copied about ten times on its way into the Raft log.
const largeValue = 64 << 10

// remarkDrain is the error text for clients that try to drain or undrain a broker by changing a KV setting. Only
// administrators may do that, because any client can send KV requests.
const remarkDrain = "only these commands change the namespace " + fsm.DrainNamespace + ": namesrv broker drain, namesrv broker undrain"

// putKV answers PUT_KV_CONFIG.
func (h *kvHandlers) putKV(ctx context.Context, c *remoting.Conn, req *protocol.Command) *protocol.Command {
	namespace, okNS := req.Field("namespace")
	key, okKey := req.Field("key")
	value, okValue := req.Field("value")
	switch {
	case !okNS || !okKey:
		return reply.Failure("namespace or key is null")
	case namespace == fsm.DrainNamespace:
		return reply.Failure(remarkDrain)
	case !okValue:
		return reply.Failure("value is null") // if the value is missing, the Apache name server stores null and reports success
	}
	if err := protocol.CheckKey(key); err != nil {
		return reply.Failure("key: " + err.Error())
	}
	err := h.batches.put(ctx, namespace, key, value)
	if errors.Is(err, errNotBatched) {
		err = h.PutKV(ctx, namespace, key, value)
	}
	h.audit.record("put kv", c, err, "namespace", namespace, "key", key)
	return reply.ToChange(err)
}

// getKVInline answers GET_KV_CONFIG if this peer's tables are up to date.
func (h *kvHandlers) getKVInline(_ *remoting.Conn, req *protocol.Command) (*protocol.Command, bool) {
	namespace, key := reply.TextOf(req, "namespace"), reply.TextOf(req, "key")
	value, found := h.Tables.State().KV(namespace, key)
	return kvResponse(namespace, key, value, found), true
}

// getKV answers those GET_KV_CONFIG requests that getKVInline cannot answer, because the tables may be stale.
func (h *kvHandlers) getKV(ctx context.Context, _ *remoting.Conn, req *protocol.Command) *protocol.Command {
	namespace, key := reply.TextOf(req, "namespace"), reply.TextOf(req, "key")
	value, found, err := h.GetKV(ctx, namespace, key)
	if err != nil {
		return reply.WithExtFields(store.ReadFailure(err))
	}
	return kvResponse(namespace, key, value, found)
}

func kvResponse(namespace, key, value string, found bool) *protocol.Command {
	if !found {
		return reply.WithExtFields(protocol.NewResponse(protocol.QueryNotFound, "No config item, Namespace: "+history.Cut(namespace, reply.MaxEcho)+" Key: "+history.Cut(key, reply.MaxEcho)))
	}
	c := reply.WithExtFields(protocol.NewResponse(protocol.Success, ""))
	c.ExtFields["value"] = value
	return c
}

// deleteKV answers DELETE_KV_CONFIG. It succeeds also when the key does not exist.
func (h *kvHandlers) deleteKV(ctx context.Context, c *remoting.Conn, req *protocol.Command) *protocol.Command {
	namespace, key := reply.TextOf(req, "namespace"), reply.TextOf(req, "key")
	if namespace == fsm.DrainNamespace {
		return reply.Failure(remarkDrain)
	}
	err := h.DeleteKV(ctx, namespace, key)
	h.audit.record("delete kv", c, err, "namespace", namespace, "key", key)
	return reply.ToChange(unlessAbsent(err))
}

// listKV answers GET_KVLIST_BY_NAMESPACE.
func (h *kvHandlers) listKV(ctx context.Context, _ *remoting.Conn, req *protocol.Command) *protocol.Command {
	namespace := reply.TextOf(req, "namespace")
	ns, err := h.namespace(ctx, namespace)
	if err != nil {
		return store.ReadFailure(err)
	}
	if ns != nil {
		if body := h.list.Namespace(h.Tables, ns.Name); body != nil {
			return reply.WithList(body, "namesrv kv list NAMESPACE")
		}
	}
	return protocol.NewResponse(protocol.QueryNotFound, "No config item, Namespace: "+history.Cut(namespace, reply.MaxEcho))
}

// PutKV stores a value in a KV namespace. It returns when this peer's tables include the value.
func (h *kvHandlers) PutKV(ctx context.Context, namespace, key, value string) error {
	release, err := h.admit(ctx, len(namespace)+len(key)+len(value))
	if err != nil {
		return err
	}
	defer release()
	_, err = h.ChangeOrFail(ctx, fsm.PutKV(namespace, key, value), func(st *fsm.State) bool { return hasKV(st, namespace, key, value) })
	return err
}

// admit waits until a KV change of the given size in bytes may be replicated. The caller must call release afterwards.
func (h *kvHandlers) admit(ctx context.Context, size int) (release func(), err error) {
	if size <= largeValue {
		return func() {}, nil
	}
	return h.AwaitTurn(ctx)
}

func hasKV(st *fsm.State, namespace, key, value string) bool {
	stored, found := st.KV(namespace, key)
	return found && stored == value
}

// DeleteKV removes a key from a KV namespace. The error is ErrAbsent if the key does not exist.
func (h *kvHandlers) DeleteKV(ctx context.Context, namespace, key string) error {
	release, err := h.admit(ctx, len(namespace)+len(key))
	if err != nil {
		return err
	}
	defer release()
	state, err := h.UpToDate(ctx)
	if err == nil {
		if _, ok := state.KV(namespace, key); !ok {
			return fmt.Errorf("no key %.1024q in namespace %.1024q: %w", key, namespace, ErrAbsent)
		}
	}
	_, err = h.ChangeOrFail(ctx, fsm.DeleteKV(namespace, key), func(st *fsm.State) bool {
		_, ok := st.KV(namespace, key)
		return !ok
	})
	return err
}

// GetKV reads a value from a KV namespace. If the key does not exist, it returns false.
func (h *kvHandlers) GetKV(ctx context.Context, namespace, key string) (value string, found bool, err error) {
	return h.LookUp(ctx, store.KV, func(st store.ReadResult) (string, bool) { return st.KV(namespace, key) })
}

// ListKV returns all keys and values of a KV namespace. If the namespace does not exist, it returns false.
func (h *kvHandlers) ListKV(ctx context.Context, namespace string) (values map[string]string, found bool, err error) {
	ns, err := h.namespace(ctx, namespace)
	if err != nil || ns == nil {
		return nil, false, err
	}
	return maps.Collect(ns.All()), true, nil
}

// namespace returns a KV namespace, or nil if it does not exist.
func (h *kvHandlers) namespace(ctx context.Context, name string) (*fsm.Namespace, error) {
	ns, _, err := h.LookUp(ctx, store.KV, func(st store.ReadResult) (*fsm.Namespace, bool) {
		ns := st.Namespace(name)
		return ns, ns != nil
	})
	return ns, err
}
