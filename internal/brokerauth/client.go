package brokerauth

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"namesrv/fsm"
	"namesrv/internal/access"
	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/peerreport"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

const (
	// Anyone can register an address as a broker, and refuse requests with a long remark.
	maxRefusals = 100
	maxRemark   = 200 // characters

	// rightMemory is how long a refusal is reported that is not retried.
	rightMemory = time.Hour
)

// Config configures a Client.
type Config struct {
	Remoting *remoting.Client
	Key      string             // name of the key that signs all requests; "" if they are not signed
	Keys     func() access.Keys // returns the present keys, which must contain Key
	State    func() *fsm.State  // returns the present tables
}

// Client is the transport of package brokerclient. Its methods may be called concurrently.
type Client struct {
	cfg Config

	mu       sync.Mutex         // guards the field below
	refusals map[string]refusal // by broker address
}

type refusal struct {
	code       protocol.Code
	remark     string
	lacksRight bool // the broker has accepted the key, but not this kind of request
	hasOldACL  bool // the broker uses ACL 1.0
	at         time.Time
}

// isRetried reports whether probes look for a repair. Only the refused kind of request can show that a right has been
// granted, and ACL 1.0 would write an error to the broker's log for each probe.
func (r refusal) isRetried() bool { return !r.lacksRight && !r.hasOldACL }

// New returns a Client that knows no refusal.
func New(cfg Config) *Client { return &Client{cfg: cfg, refusals: make(map[string]refusal)} }

// InvokeSync is like [remoting.Client.InvokeSync], but signs the request. It does not change cmd.
func (c *Client) InvokeSync(ctx context.Context, addr string, cmd *protocol.Command) (*protocol.Command, error) {
	response, err := c.cfg.Remoting.InvokeSync(ctx, addr, c.signed(cmd))
	if err == nil {
		c.record(addr, cmd.Code, brokerclient.Classify(brokerclient.Broker{Addr: addr}, cmd.Code, response, nil))
	}
	return response, err
}

func (c *Client) signed(cmd *protocol.Command) *protocol.Command {
	request := *cmd
	if c.cfg.Key != "" {
		request.ExtFields = maps.Clone(cmd.ExtFields)
		access.Sign(&request, c.cfg.Key, c.secret())
	}
	return &request
}

// ForProvisioning returns a transport that signs like c, but uses other connections. Among the refusals, it records only
// those to create a topic: a restore does without the other requests, and warns about them itself.
func (c *Client) ForProvisioning(over *remoting.Client) brokerclient.Transport {
	return provisioning{c, over}
}

type provisioning struct {
	signer *Client
	over   *remoting.Client
}

func (p provisioning) InvokeSync(ctx context.Context, addr string, cmd *protocol.Command) (*protocol.Command, error) {
	response, err := p.over.InvokeSync(ctx, addr, p.signer.signed(cmd))
	result := brokerclient.Classify(brokerclient.Broker{Addr: addr}, cmd.Code, response, err)
	createdBatch := cmd.Code == protocol.UpdateAndCreateTopicList && result.Outcome == brokerclient.Responded
	if err == nil && (cmd.Code == protocol.UpdateAndCreateTopic || createdBatch) {
		p.signer.record(addr, protocol.UpdateAndCreateTopic, result)
	}
	return response, err
}

func (c *Client) secret() string { return c.cfg.Keys()[c.cfg.Key] }

// record remembers a refusal, or forgets one that the response disproves.
func (c *Client) record(addr string, code protocol.Code, result brokerclient.Result) {
	c.mu.Lock()
	defer c.mu.Unlock()
	last, known := c.refusals[addr]
	switch {
	case !result.IsDenied():
		if !last.lacksRight || last.code == code {
			delete(c.refusals, addr)
		}
	case code == protocol.GetBrokerConfig: // those who ask this work without the response
	case known || len(c.refusals) < maxRefusals:
		// A broker uses the same response code for a wrong key and for a missing right.
		remark := result.Response.Remark
		c.refusals[addr] = refusal{code: code, remark: fmt.Sprintf("%.*s", maxRemark, remark),
			lacksRight: strings.Contains(remark, "has no permission"), hasOldACL: result.Response.Code != protocol.NoPermission,
			at: time.Now()}
	}
}

// Refusals returns the brokers that refuse the requests of this peer, sorted by address.
func (c *Client) Refusals() (all []peerreport.BrokerRefusal) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, addr := range slices.Sorted(maps.Keys(c.refusals)) {
		r := c.refusals[addr]
		all = append(all, peerreport.BrokerRefusal{
			Address: addr, Key: c.cfg.Key, Code: int(r.code), Remark: r.remark, LacksRight: r.lacksRight,
		})
	}
	return all
}
