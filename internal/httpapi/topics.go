package httpapi

import (
	"net/http"

	"namesrv/admin/api"

	"namesrv/fsm"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/toolkit/diagnose/verdict"
)

func (h *handler) route(r *http.Request) (any, error) {
	topic := r.PathValue("topic")
	route, found, err := h.Peer.Service.Route(r.Context(), topic)
	if err == nil && !found {
		err = failure(api.KindNotFound, "no route for topic %q", topic)
	}
	return route, err
}

func (h *handler) deleteTopic(r *http.Request) (any, error) {
	return nil, h.Peer.Service.DeleteTopic(r.Context(), r.PathValue("topic"), r.URL.Query().Get("cluster"))
}

// topicTypes returns the topics with their message types, sorted by name: all, or only the one in the query.
func (h *handler) topicTypes(r *http.Request) (any, error) {
	view, err := h.Peer.Service.Read(r.Context(), store.Routes)
	if err != nil {
		return nil, err
	}
	var list []api.TopicType
	add := func(t *fsm.Topic) {
		list = append(list, api.TopicType{Name: t.Name, Type: verdict.TypeOf(t), Ordered: verdict.IsOrdered(view.State, t)})
	}
	if only := r.URL.Query().Get("topic"); only == "" {
		for t := range view.Topics() {
			add(t)
		}
	} else if t := view.State.Topic(only); t != nil {
		add(t)
	}
	return list, nil
}

func (h *handler) systemTopics(r *http.Request) (any, error) {
	view, err := h.Peer.Service.Read(r.Context(), store.Routes)
	if err != nil {
		return nil, err
	}
	return view.State.SystemTopics().Names(), nil
}
