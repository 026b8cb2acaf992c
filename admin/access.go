package admin

import (
	"context"
	"net/http"

	"namesrv/access"
)

// Access gives the HTTP API access to the access policy of the client port.
type Access interface {
	// Overview returns the policy, and the callers that all peers have seen.
	Overview(ctx context.Context) (access.Overview, error)
	// Apply replaces the policy. Without force, it refuses a policy that has obstacles, see access.Review.
	Apply(ctx context.Context, policy string, force bool) (warnings []string, err error)
	// Off removes the policy.
	Off(ctx context.Context) error
}

// policyBody is the body of a request that applies a policy.
type policyBody struct {
	Policy string `json:"policy"`
	Force  bool   `json:"force"`
}

// AppliedPolicy is the result of applying a policy.
type AppliedPolicy struct {
	Warnings []string `json:"warnings"`
}

func (h *handler) accessOverview(r *http.Request) (any, error) { return h.Access.Overview(r.Context()) }

func (h *handler) applyPolicy(r *http.Request) (any, error) {
	var body policyBody
	if err := decode(r, &body); err != nil {
		return nil, err
	}
	warnings, err := h.Access.Apply(r.Context(), body.Policy, body.Force)
	return AppliedPolicy{Warnings: orEmpty(warnings)}, err
}

func (h *handler) removePolicy(r *http.Request) (any, error) { return nil, h.Access.Off(r.Context()) }

// Access returns the access policy, and the callers that all peers have seen.
func (c *Client) Access(ctx context.Context) (access.Overview, error) {
	return get[access.Overview](ctx, c, "access")
}

// ApplyPolicy replaces the access policy.
func (c *Client) ApplyPolicy(ctx context.Context, policy string, force bool) (applied AppliedPolicy, err error) {
	err = c.call(ctx, request{method: http.MethodPut, path: path("access"), body: policyBody{policy, force}}, &applied)
	return applied, err
}

// RemovePolicy removes the access policy, so that everybody has every role.
func (c *Client) RemovePolicy(ctx context.Context) error {
	return c.call(ctx, request{method: http.MethodDelete, path: path("access")}, nil)
}
