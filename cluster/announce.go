package cluster

import (
	"context"
	"errors"
	"time"

	"google.golang.org/protobuf/proto"

	"namesrv/cluster/applier"
	"namesrv/cluster/clusterpb"
	"namesrv/cluster/internal/writes"
)

// announceSelf writes this member's addresses and version to the log, unless the log already contains them.
func announceSelf(ctx context.Context, cfg *Config, state *raftState, w *writes.Writer) {
	me := &clusterpb.Peer{Member: state.self, Node: cfg.NodeID, Client: cfg.ClientAddr, Admin: cfg.AdminAddr, Version: cfg.Version}
	for _, l := range cfg.Listeners {
		me.Listeners = append(me.Listeners, &clusterpb.Listener{Name: l.Name, Host: l.Host, Port: uint32(l.Port)})
	}
	for {
		s, changed := state.applier.CurrentState()
		announced := s.Peers[state.self]
		switch {
		case s.Cluster == "":
		case state.Members().Has(state.self) && !proto.Equal(announced, me):
			if err := proposePeer(ctx, w, me); err != nil && !errors.Is(err, ErrNoLeader) {
				cfg.Logger.Debug("failed to announce addresses", "error", err)
			}
		case announced != nil:
			return
		}
		select {
		case <-changed:
		case <-time.After(500 * time.Millisecond):
		case <-ctx.Done():
			return
		}
	}
}

func proposePeer(ctx context.Context, w *writes.Writer, p *clusterpb.Peer) error {
	e, err := applier.NewEntryWith(&clusterpb.Envelope{Kind: clusterpb.Envelope_KIND_PEER}, p)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	_, err = w.ProposeEntry(ctx, e)
	return err
}
