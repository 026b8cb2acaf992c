package applier

import (
	"testing"

	"namesrv/cluster/clusterpb"
)

func FuzzDecodeEnvelope(f *testing.F) {
	good, err := NewEntry(&clusterpb.Envelope{Kind: clusterpb.Envelope_KIND_APP, Payload: []byte("command"), Term: 3})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(good.Raw)
	f.Add(good.Raw[:len(good.Raw)/2])
	f.Fuzz(func(t *testing.T, raw []byte) {
		e, err := DecodeEnvelope(raw)
		if err == nil && (e.Version == 0 || e.Version > envelopeVersion) {
			t.Errorf("took version %d", e.Version)
		}
	})
}
