package client

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"namesrv/admin/api"
)

// ErrUnreachable means that a call got no HTTP answer.
var ErrUnreachable = errors.New("server unreachable")

// Config configures a Client.
type Config struct {
	URL   string // URL of a peer's HTTP port, such as http://127.0.0.1:9874; "http://" may be left out
	Token string // token for the HTTP API; "" sends none
	// RootCAs are the trusted CA certificates for https URLs. nil means those of the operating system.
	RootCAs *x509.CertPool
	// Unconfirmed, if not nil, is called for each response that may be stale because the peer has no leader.
	Unconfirmed func(api.Cause)
}

// Client calls the HTTP API of one peer. If the server answers a call with an error, the call returns an *api.Error. A call
// has no time limit except that of its context.
type Client struct {
	base        string // URL of the server without a slash at the end
	token       string
	unconfirmed func(api.Cause)
	http        *http.Client
}

// continueTimeout is how long a client waits for the HTTP response "100 Continue" before it sends a large body anyway.
const continueTimeout = 5 * time.Second

// New returns a client, or an error if the URL is malformed.
func New(cfg Config) (*Client, error) {
	base, err := baseURL(cfg.URL)
	if err != nil {
		return nil, err
	}
	return &Client{
		base:        base,
		token:       cfg.Token,
		unconfirmed: cfg.Unconfirmed,
		http: &http.Client{
			Transport: &http.Transport{Proxy: nil, DisableKeepAlives: true, ExpectContinueTimeout: continueTimeout, TLSClientConfig: &tls.Config{RootCAs: cfg.RootCAs, MinVersion: tls.VersionTLS12}},
			// Do not follow redirects, because another server would get the token.
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
	}, nil
}

// responseTimeout is how long FirstAnswering waits for one peer.
const responseTimeout = time.Second

// FirstAnswering tries the peers in a list of URLs, and returns a client for the first cluster member that answers. If
// only removed or waiting peers answer, it returns the first of those, whose errors explain its state. The
// field URL of cfg is ignored. If the list has a single URL, FirstAnswering returns a client without trying the peer. The
// client never switches to another peer, because repeating a change there could make the change twice.
func FirstAnswering(ctx context.Context, urls []string, cfg Config) (*Client, error) {
	if len(urls) == 0 {
		return New(cfg)
	}
	var clients []*Client
	for _, u := range urls {
		cfg.URL = u
		client, err := New(cfg)
		if err != nil {
			return nil, err
		}
		clients = append(clients, client)
	}
	if len(clients) == 1 {
		return clients[0], nil
	}
	var failed []string
	var waiting *Client
	for _, client := range clients {
		switch err := client.probe(ctx); {
		case err != nil:
			failed = append(failed, strings.TrimPrefix(err.Error(), ErrUnreachable.Error()+": "))
		case client.isWaiting(ctx):
			waiting = cmp.Or(waiting, client)
		default:
			return client, nil
		}
	}
	if waiting != nil {
		return waiting, nil
	}
	return nil, fmt.Errorf("%w: %s", ErrUnreachable, strings.Join(failed, "; "))
}

// probe returns an error if the peer does not answer within responseTimeout.
func (c *Client) probe(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, responseTimeout)
	defer cancel()
	_, _, err := c.do(ctx, request{method: http.MethodGet, path: "/livez"})
	return err
}

// isWaiting reports whether the peer says that it is not a member. Such a peer responds at once, so a timeout means
// that a member is looking for its leader.
func (c *Client) isWaiting(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, responseTimeout)
	defer cancel()
	reasons, _ := c.NotReady(ctx)
	return slices.Contains(reasons, api.NotReadyRemoved) || slices.Contains(reasons, api.NotReadyWaiting)
}

func baseURL(given string) (string, error) {
	base := given
	if !strings.Contains(given, "://") {
		base = "http://" + given
	}
	u, err := url.Parse(base)
	if err != nil || u.Host == "" || (u.Scheme != "http" && u.Scheme != "https") || u.RawQuery != "" || u.Fragment != "" {
		return "", fmt.Errorf("invalid URL %q: expected http://HOST:PORT", given)
	}
	return strings.TrimSuffix(base, "/"), nil
}
