package cluster

import (
	"testing"

	"namesrv/cluster/clusterpb"
	"namesrv/cluster/peer"
)

func TestForwardedProposalIsNotPassedOn(t *testing.T) {
	t.Parallel()
	nodes := three(t)
	_, rest := leaderOf(t, nodes...)
	e, err := newEntry(&clusterpb.Envelope{Kind: clusterpb.Envelope_KIND_APP, Payload: []byte("x")})
	if err != nil {
		t.Fatal(err)
	}
	a, err := rest[0].network.Call(soon(t), rest[1].MemberID(), rest[1].cfg.Advertise, peer.KindPropose, e.raw)
	if err != nil || a.Status != peer.StatusNoLeader {
		t.Errorf("a follower that was handed a proposal answered %d %q, %v; want no leader", a.Status, a.Payload, err)
	}
}

func FuzzDecodeEnvelope(f *testing.F) {
	good, err := newEntry(&clusterpb.Envelope{Kind: clusterpb.Envelope_KIND_APP, Payload: []byte("command"), Term: 3})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(good.raw)
	f.Add(good.raw[:len(good.raw)/2])
	f.Fuzz(func(t *testing.T, raw []byte) {
		e, err := decodeEnvelope(raw)
		if err == nil && (e.Version == 0 || e.Version > envelopeVersion) {
			t.Errorf("took version %d", e.Version)
		}
	})
}
