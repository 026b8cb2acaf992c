package fanout

import (
	"context"
	"sync"
)

// Map calls f for all items concurrently, and returns the results in the order of the items.
func Map[T, R any](items []T, f func(T) R) []R {
	results, _ := MapErr(items, func(item T) (R, error) { return f(item), nil })
	return results
}

// MapErr is [Map] for a function that can fail. A failure does not cancel the other calls.
func MapErr[T, R any](items []T, f func(T) (R, error)) ([]R, []error) {
	results, errs := make([]R, len(items)), make([]error, len(items))
	var calls sync.WaitGroup
	for i, item := range items {
		calls.Go(func() { results[i], errs[i] = f(item) })
	}
	calls.Wait()
	return results, errs
}

// Quorum reports whether agrees returns true for at least the needed number of items. It returns as soon as the result
// is certain, and cancels the remaining calls.
func Quorum[T any](ctx context.Context, items []T, needed int, agrees func(context.Context, T) bool) bool {
	if needed <= 0 {
		return true
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	votes := make(chan bool, len(items))
	for _, item := range items {
		go func() { votes <- agrees(ctx, item) }()
	}
	for left := len(items); needed > 0 && needed <= left; left-- {
		select {
		case yes := <-votes:
			if yes {
				needed--
			}
		case <-ctx.Done():
			return false
		}
	}
	return needed == 0
}
