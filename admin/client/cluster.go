package client

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"namesrv/admin/api"
)

// Members returns the members of the cluster.
func (c *Client) Members(ctx context.Context) ([]api.Member, error) {
	return c.get[[]api.Member](ctx, "members")
}

// Status returns the status of the peer.
func (c *Client) Status(ctx context.Context) (api.Status, error) {
	return c.get[api.Status](ctx, "status")
}

// Findings returns the problems of the cluster, the most urgent ones first.
func (c *Client) Findings(ctx context.Context) ([]api.Finding, error) {
	return c.get[[]api.Finding](ctx, "findings")
}

// FindingsOf returns the problems that concern a topic or broker.
func (c *Client) FindingsOf(ctx context.Context, subject api.Object) ([]api.Finding, error) {
	target := path("findings") + "?" + url.Values{subject.Kind: {subject.Name}}.Encode()
	return c.fetch[[]api.Finding](ctx, request{method: http.MethodGet, path: target})
}

// Verdict says in one sentence whether the cluster works. Call Findings first, so that it is based on a new check.
func (c *Client) Verdict(ctx context.Context) (api.Verdict, error) {
	return c.get[api.Verdict](ctx, "verdict")
}

// NotReady returns the reasons why clients should not use the peer. It returns none if the peer is ready.
func (c *Client) NotReady(ctx context.Context) (reasons []string, err error) {
	status, text, err := c.do(ctx, request{method: http.MethodGet, path: "/readyz"})
	switch {
	case err != nil:
		return nil, err
	case status == http.StatusOK:
		return nil, nil
	case status == http.StatusServiceUnavailable:
		return strings.Split(strings.TrimSpace(string(text)), "\n"), nil
	}
	return nil, fmt.Errorf("%s/readyz returned %d: is this the HTTP port of a namesrv?", c.base, status)
}

// Join adds a new peer to the cluster, or changes the address of a member.
func (c *Client) Join(ctx context.Context, req api.JoinRequest) (api.Change, error) {
	return c.fetch[api.Change](ctx, request{method: http.MethodPost, path: path("members"), body: req})
}

// Remove removes a member from the cluster. The id is its node ID or its Raft server ID.
func (c *Client) Remove(ctx context.Context, id string, force bool) (api.Change, error) {
	target := path("members", id) + "?force=" + url.QueryEscape(strconv.FormatBool(force))
	return c.fetch[api.Change](ctx, request{method: http.MethodDelete, path: target})
}

// Promote gives a replica a vote. The id is its node ID or its Raft server ID.
func (c *Client) Promote(ctx context.Context, id string) (api.Change, error) {
	return c.fetch[api.Change](ctx, request{method: http.MethodPost, path: path("members", id, "promote")})
}

// Demote makes a member a replica. The id is its node ID or its Raft server ID.
func (c *Client) Demote(ctx context.Context, id string) (api.Change, error) {
	return c.fetch[api.Change](ctx, request{method: http.MethodPost, path: path("members", id, "demote")})
}

// Transfer makes another member the leader. If no ID is given, the voter with the longest log becomes the leader.
func (c *Client) Transfer(ctx context.Context, id string) (api.Change, error) {
	return c.fetch[api.Change](ctx, request{method: http.MethodPost, path: path("leader"), body: api.TransferBody{To: id}})
}

// Health returns the health of the cluster as the called peer sees it.
func (c *Client) Health(ctx context.Context) (api.Health, error) {
	return c.get[api.Health](ctx, "health")
}
