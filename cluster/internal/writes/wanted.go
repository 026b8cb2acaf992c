package writes

import (
	"context"
	"fmt"

	"namesrv/cluster/internal/errs"
)

// errAbandoned wraps [errs.ErrNoLeader], like every error of a valid write that was certainly not logged.
var errAbandoned = fmt.Errorf("%w accepted the write before its client disconnected", errs.ErrNoLeader)

type wantedKey struct{}

// WhileWanted implements cluster.WhileWanted.
func WhileWanted(ctx context.Context, isWanted func() bool) context.Context {
	return context.WithValue(ctx, wantedKey{}, isWanted)
}

// IsWanted implements cluster.IsWanted.
func IsWanted(ctx context.Context) bool {
	isWanted, ok := ctx.Value(wantedKey{}).(func() bool)
	return !ok || isWanted()
}
