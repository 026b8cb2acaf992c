package verdict

import (
	"context"
	"slices"
	"sync"
	"time"

	"namesrv/admin/api"
	"namesrv/fsm"
)

const (
	mentionTime = time.Hour       // how long after its deletion a topic is mentioned
	queryAge    = 2 * time.Minute // clients that use a topic query it every 30 s
	listTimeout = time.Second     // a peer that hangs must not hold up the status
	maxChecked  = 10              // each topic takes a request to every peer
)

// ClientLister lists the clients of all peers.
type ClientLister interface {
	// Clients returns those that have queried a topic.
	Clients(ctx context.Context, topic string) (api.ClientList, error)
	// UnknownTopics returns those that have queried topics without a route.
	UnknownTopics(ctx context.Context) (api.ClientList, error)
}

// QueriedDeletions returns the topics that were deleted within the last hour, and that clients still query, or nil if
// there are none. It contacts the peers only after such a deletion, and ignores those that do not respond.
func QueriedDeletions(ctx context.Context, state *fsm.State, lister ClientLister) *api.QueriedDeletions {
	var recent []*fsm.DeletedTopic
	for t := range state.DeletedTopics() {
		if time.Since(deletedAt(t)) < mentionTime && !state.HasOpenQueues(t.Name) {
			recent = append(recent, t)
		}
	}
	if len(recent) == 0 {
		return nil
	}
	slices.Reverse(recent)
	candidates := mayBeQueried(ctx, recent, lister)
	checked := candidates[:min(len(candidates), maxChecked)]

	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	isQueried := make([]bool, len(checked))
	var calls sync.WaitGroup
	for i, t := range checked {
		calls.Go(func() {
			age := min(time.Since(deletedAt(t)), queryAge).Milliseconds()
			list, _ := lister.Clients(ctx, t.Name)
			isQueried[i] = slices.ContainsFunc(list.Clients, func(c api.RouteClient) bool {
				return c.LastRequestMS < age
			})
		})
	}
	calls.Wait()
	found := &api.QueriedDeletions{Unchecked: len(candidates) - len(checked)}
	for i, t := range checked {
		if isQueried[i] && state.StaysDeleted(t) {
			found.Topics = append(found.Topics, api.QueriedDeletion{Name: t.Name, Deleted: deletedAt(t)})
		}
	}
	if len(found.Topics)+found.Unchecked == 0 {
		return nil
	}
	return found
}

func deletedAt(t *fsm.DeletedTopic) time.Time { return time.UnixMilli(t.Millis).UTC() }

// mayBeQueried narrows down many deleted topics with one request to each peer. Its response has one time for all topics
// of a client, and can be cut, so the result needs a check.
func mayBeQueried(ctx context.Context, deleted []*fsm.DeletedTopic, lister ClientLister) []*fsm.DeletedTopic {
	if len(deleted) <= maxChecked {
		return deleted
	}
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	list, _ := lister.UnknownTopics(ctx)
	isNamed, isCut := make(map[string]bool), list.LeftOut > 0
	for _, c := range list.Clients {
		if c.LastRequestMS >= queryAge.Milliseconds() {
			continue
		}
		isCut = isCut || c.MoreTopics > 0
		for _, topic := range c.Topics {
			isNamed[topic] = true
		}
	}
	var named, others []*fsm.DeletedTopic
	for _, t := range deleted {
		if isNamed[t.Name] {
			named = append(named, t)
		} else if isCut {
			others = append(others, t)
		}
	}
	return append(named, others...)
}
