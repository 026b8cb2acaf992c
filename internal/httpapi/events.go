package httpapi

import (
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"namesrv/admin/api"
)

// This API call returns a part of the history of changes.
func (e *eventServer) events(r *http.Request) (any, error) {
	filter, err := filterOf(r.URL.Query())
	if err != nil {
		return nil, err
	}
	filter.Unstored = r.URL.Query().Get("unstored") == "true"
	if err := e.catchUp(r.Context()); err != nil {
		return nil, err
	}
	return e.history(filter), nil
}

// filterOf reads the event filter from the query of a URL. The parameter "after" is either the result of
// Events.Position, or a Raft log index.
func filterOf(query url.Values) (f api.EventFilter, err error) {
	f = api.EventFilter{Topic: query.Get("topic"), Broker: query.Get("broker"), Kind: query.Get("kind")}
	if after := query.Get("after"); after != "" {
		index := after
		if cluster, rest, found := strings.CutLast(after, ":"); found {
			f.Cluster, index = cluster, rest
		}
		if f.After, err = strconv.ParseUint(index, 10, 64); err != nil {
			return f, failure(api.KindBadRequest, "after=%s is not a valid position: use one from an earlier response",
				after)
		}
	}
	if since := query.Get("since"); since != "" {
		if f.Since, err = time.Parse(time.RFC3339, since); err != nil {
			return f, failure(api.KindBadRequest, "since=%s is not a valid timestamp: use the format 2026-01-31T15:04:05Z",
				since)
		}
	}
	if limit := query.Get("limit"); limit != "" {
		if f.Limit, err = strconv.Atoi(limit); err != nil || f.Limit < 1 {
			return f, failure(api.KindBadRequest, "limit=%s is not a positive integer", limit)
		}
	}
	return f, nil
}
