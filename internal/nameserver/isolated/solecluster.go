package isolated

import (
	"context"
	"errors"
	"time"

	"google.golang.org/protobuf/proto"

	"namesrv/fsm"
	"namesrv/internal/nameserver/liveness"
	"namesrv/internal/nameserver/peerpb"
	"namesrv/internal/nameserver/store"
)

// soleCluster is a cluster whose only member is this peer. It implements store.RaftCluster and liveness.Leader.
type soleCluster struct {
	store.RaftCluster // the real cluster, for the feature level and the ID of this peer
	store             *store.Store
	sessions          *liveness.Sessions
}

func (c soleCluster) Propose(ctx context.Context, command []byte) ([]byte, error) {
	res, err := c.store.Tables.Overlay.Add(command, c.store.ArrivalOf(ctx), false)
	return fsm.EncodeResult(res), err
}

// remove takes a broker out of the overlay for the expirer.
func (c soleCluster) remove(ctx context.Context, r fsm.Removal, isSilence bool) error {
	command := fsm.RemoveBrokers([]fsm.Removal{r}).Encode(c.FeatureLevel())
	_, err := c.store.Tables.Overlay.Add(command, c.store.ArrivalOf(ctx), isSilence)
	return err
}

func (c soleCluster) ProposeInTerm(ctx context.Context, _ uint64, command []byte) ([]byte, error) {
	return c.Propose(ctx, command)
}

// ReadIndex renews no deadlines, because the expirer asks for the last request before it removes a broker. It says that
// every registration must be logged, so that the journal has the last one.
func (soleCluster) ReadIndex(context.Context, ...string) (expiring bool, err error) { return true, nil }

// Applied returns 0, so that registrations are applied with all their topics.
func (soleCluster) Applied() uint64 { return 0 }

func (c soleCluster) MemberIDs() []string                    { return []string{c.MemberID()} }
func (soleCluster) ReplicaIDs() []string                     { return nil }
func (soleCluster) HasRespondedSince(string, time.Time) bool { return false }

// Call answers the messages that this peer sends to itself. A removal needs no mark, because it is applied at once.
func (c soleCluster) Call(ctx context.Context, _ string, payload []byte) ([]byte, error) {
	var m peerpb.Message
	switch err := proto.Unmarshal(payload, &m); {
	case err != nil:
		return nil, err
	case m.GetLivenessQuery() != nil:
		return proto.Marshal(c.sessions.RespondToSelf(ctx, m.GetLivenessQuery()))
	case m.GetMark() != nil:
		return proto.Marshal(&peerpb.Marked{Done: true})
	}
	return nil, errors.ErrUnsupported
}
