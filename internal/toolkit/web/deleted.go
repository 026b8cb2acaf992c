package web

import (
	"context"

	"namesrv/admin/api"
	"namesrv/internal/toolkit/diagnose/explain"
	"namesrv/internal/toolkit/diagnose/verdict"
)

func (s limitedSource) QueriedDeletions(ctx context.Context) *api.QueriedDeletions {
	defer s.yield()()
	return verdict.QueriedDeletions(ctx, s.State(), s.Source)
}

// deletionNotices returns a sentence for each recently deleted topic that clients still query.
func (v *pageRequest) deletionNotices() (notices [][]sentencePart) {
	found := v.source.QueriedDeletions(v.ctx)
	for i, text := range explain.QueriedDeletions(found) {
		var about []api.Object
		if i < len(found.Topics) {
			about = []api.Object{{Kind: "topic", Name: found.Topics[i].Name}}
		}
		notices = append(notices, sentence(text, about))
	}
	return notices
}
