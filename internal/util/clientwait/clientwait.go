package clientwait

import "context"

type key struct{}

// While returns a context whose writes are neither started nor retried once isWanted returns false.
func While(ctx context.Context, isWanted func() bool) context.Context {
	return context.WithValue(ctx, key{}, isWanted)
}

// Always returns a context for the remaining steps of a write that a leader already has.
func Always(ctx context.Context) context.Context { return While(ctx, func() bool { return true }) }

// Is evaluates the condition of [While]. It returns true if ctx has none.
func Is(ctx context.Context) bool {
	isWanted, ok := ctx.Value(key{}).(func() bool)
	return !ok || isWanted()
}
