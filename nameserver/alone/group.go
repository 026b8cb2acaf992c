package alone

import (
	"context"
	"errors"
	"time"

	"google.golang.org/protobuf/proto"

	"namesrv/fsm"
	"namesrv/nameserver/peerpb"
	"namesrv/nameserver/presence"
	"namesrv/nameserver/store"
)

// group is a cluster whose only member is this peer. It implements store.Group and presence.Leader.
type group struct {
	store.Group // the real cluster, for the feature level and the ID of this peer
	store       *store.Store
	sessions    *presence.Sessions
}

func (g group) Propose(ctx context.Context, command []byte) ([]byte, error) {
	res, err := g.store.Tables.Copy.Add(command, g.store.ArrivalOf(ctx), false)
	return fsm.EncodeResult(res), err
}

// remove takes a broker out of the copy for the expirer.
func (g group) remove(ctx context.Context, r fsm.Removal, isSilence bool) error {
	command := fsm.RemoveBrokers([]fsm.Removal{r}).Encode(g.FeatureLevel())
	_, err := g.store.Tables.Copy.Add(command, g.store.ArrivalOf(ctx), isSilence)
	return err
}

func (g group) ProposeInTerm(ctx context.Context, _ uint64, command []byte) ([]byte, error) {
	return g.Propose(ctx, command)
}

// ReadIndex renews no deadlines, because the expirer asks for the last request before it removes a broker. It says that
// every registration must be logged, so that the journal has the last one.
func (group) ReadIndex(context.Context, ...string) (expiring bool, err error) { return true, nil }

// Applied returns 0, so that registrations are applied with all their topics.
func (group) Applied() uint64 { return 0 }

func (g group) MemberIDs() []string                   { return []string{g.MemberID()} }
func (group) ReplicaIDs() []string                    { return nil }
func (group) HasAnsweredSince(string, time.Time) bool { return false }

// Ask answers the messages that this peer sends to itself. A removal needs no mark, because it is applied at once.
func (g group) Ask(ctx context.Context, _ string, payload []byte) ([]byte, error) {
	var m peerpb.Message
	switch err := proto.Unmarshal(payload, &m); {
	case err != nil:
		return nil, err
	case m.GetQuestion() != nil:
		return proto.Marshal(g.sessions.AnswerItself(ctx, m.GetQuestion()))
	case m.GetMark() != nil:
		return proto.Marshal(&peerpb.Marked{Done: true})
	}
	return nil, errors.ErrUnsupported
}
