package provision

import (
	"context"
	"fmt"
	"strings"

	"golang.org/x/sync/errgroup"
)

const (
	// ParallelRequests is how many requests a broker gets at the same time, where their order does not matter.
	ParallelRequests = 32

	maxNamed = 10 // how many names a message lists
)

// Reporter shows an operator what is being done.
type Reporter interface {
	Logf(format string, args ...any)
	StartProgress(what string, total int) Progress
}

// Progress counts the items of one slow step.
type Progress interface {
	Set(done int)
	Clear()
}

// ForEach calls do for all items, with up to limit calls at a time, and shows the progress. It stops at the first error.
func ForEach[T any](r Reporter, what string, items []T, limit int, do func(T) error) error {
	progress := r.StartProgress(what, len(items))
	defer progress.Clear()
	running, failed := errgroup.WithContext(context.Background())
	running.SetLimit(limit)
	for i, item := range items {
		running.Go(func() error {
			if failed.Err() != nil {
				return nil
			}
			return do(item)
		})
		progress.Set(i)
	}
	return running.Wait()
}

// ListNames joins the first names, and says how many it has left out.
func ListNames(names []string) string {
	text := strings.Join(names[:min(len(names), maxNamed)], ", ")
	if more := len(names) - maxNamed; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
