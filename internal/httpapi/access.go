package httpapi

import (
	"context"
	"net/http"

	"namesrv/admin/api"
)

// Access gives the HTTP API access to the access policy of the client port.
type Access interface {
	// Overview returns the policy, and the callers that all peers have seen.
	Overview(ctx context.Context) (api.AccessOverview, error)
	// Apply replaces the policy and the views, as far as the text of a policy file has them.
	// Without force, it refuses a policy that has obstacles, see access.Review.
	Apply(ctx context.Context, policy string, force bool) (warnings []string, err error)
	// Off removes the policy.
	Off(ctx context.Context) error
}

func (h *handler) accessOverview(r *http.Request) (any, error) { return h.Access.Overview(r.Context()) }

func (h *handler) applyPolicy(r *http.Request) (any, error) {
	var body api.PolicyBody
	if err := decode(r, &body); err != nil {
		return nil, err
	}
	warnings, err := h.Access.Apply(r.Context(), body.Policy, body.Force)
	return api.AppliedPolicy{Warnings: warnings}, err
}

func (h *handler) removePolicy(r *http.Request) (any, error) { return nil, h.Access.Off(r.Context()) }
