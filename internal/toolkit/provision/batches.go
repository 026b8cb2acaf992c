package provision

import (
	"context"
	"errors"
	"slices"

	"namesrv/remoting/protocol"
)

// A broker rewrites a whole file for each request. To keep the total cost linear, batches grow with the list.
const (
	minBatch       = 1000
	maxBatch       = 20_000 // well within a broker's frame limit
	batchesPerList = 5
)

func batchSize(items int) int { return min(max(items/batchesPerList+1, minBatch), maxBatch) }

// batchWriter writes a list to a broker in batches, where its release has them.
type batchWriter[T any] struct {
	what string
	code protocol.Code
	list string // the only field of the body
	size int

	single func(T) error
}

// write halves a rejected batch until it has isolated the cause. It reports whether a batch was accepted.
func (w batchWriter[T]) write(ctx context.Context, r Reporter, b *Broker, items []T) (usedBatch bool, err error) {
	progress := r.StartProgress(w.what, len(items))
	defer progress.Clear()
	done, hasBatches := 0, true
	var send func(batch []T) error
	send = func(batch []T) error {
		progress.Set(done)
		if len(batch) == 1 {
			done++
			return w.single(batch[0])
		}
		if hasBatches {
			switch err := b.send(ctx, w.code, nil, map[string][]T{w.list: batch}); {
			case err == nil:
				done, usedBatch = done+len(batch), true
				return nil
			case errors.Is(err, errUnsupported), errors.Is(err, ErrDenied):
				hasBatches = false
			case !errors.Is(err, ErrRejected):
				return err
			}
		}
		if err := send(batch[:len(batch)/2]); err != nil {
			return err
		}
		return send(batch[len(batch)/2:])
	}
	for batch := range slices.Chunk(items, w.size) {
		if err := send(batch); err != nil {
			return usedBatch, err
		}
	}
	return usedBatch, nil
}

// asAdditions returns attributes in the form in which requests add them.
func asAdditions[V any](attributes map[string]V) map[string]V {
	additions := make(map[string]V, len(attributes))
	for key, value := range attributes {
		additions["+"+key] = value
	}
	return additions
}
