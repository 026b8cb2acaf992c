package clientcheck

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/toolkit/diagnose/fleet"
	"namesrv/remoting/protocol"
)

const maxQueries = 16 // at the same time, to one name server

// server is what one name server has responded.
type server struct {
	addr   string
	result Result

	isProxy     bool            // it serves routes, but no list of brokers
	autoCreates bool            // a topic is missing, and a producer's first message would create it
	readOnly    map[string]bool // by group name; only if there are no topics

	mu      sync.Mutex        // guards the fields below while queries run
	groups  map[string]group  // all broker groups by name
	routes  map[string]*route // by topic; nil if the topic has no route
	isStale bool              // a response says that it may be stale
}

// routeOf returns the first route that any name server has, or nil. Other ones are a matter of their agreement.
func routeOf(topic string, servers []*server) *route {
	for _, s := range servers {
		if r := s.routes[topic]; r != nil {
			return r
		}
	}
	return nil
}

func withoutProxies(servers []*server) []*server {
	return slices.DeleteFunc(slices.Clone(servers), func(s *server) bool { return s.isProxy })
}

// queryServers queries name servers in parallel.
func (c *checker) queryServers(ctx context.Context, addrs []string) (servers []*server) {
	var querying sync.WaitGroup
	for _, addr := range addrs {
		s := &server{addr: addr, routes: make(map[string]*route)}
		servers = append(servers, s)
		querying.Go(func() { s.result = c.judgeServer(s, c.queryServer(ctx, s)) })
	}
	querying.Wait()
	return servers
}

// queryAgain returns newer responses of the same name servers, or the old ones where there are none.
func (c *checker) queryAgain(ctx context.Context, servers []*server) []*server {
	var addrs []string
	for _, s := range servers {
		addrs = append(addrs, s.addr)
	}
	later := c.queryServers(ctx, addrs)
	for i, s := range later {
		if isFailed(s.result) || s.isProxy != servers[i].isProxy {
			later[i] = servers[i]
		}
	}
	return later
}

func (c *checker) queryServer(ctx context.Context, s *server) error {
	var all struct {
		BrokerAddrTable map[string]group `json:"brokerAddrTable"`
	}
	_, err := c.query(ctx, s, &protocol.Command{Code: protocol.GetBrokerClusterInfo}, &all)
	rejected, isRejected := errors.AsType[rejection](err)
	s.groups, s.isProxy = all.BrokerAddrTable, isRejected && rejected.Code == protocol.RequestCodeNotSupported
	switch {
	case err != nil && !s.isProxy:
		return err
	case len(c.Topics) > 0:
		return c.queryTopics(ctx, s)
	case s.isProxy: // or a broker, which rejects this query too
		_, err = c.queryRoute(ctx, s, templateTopic)
		return err
	}
	c.queryPermissions(ctx, s)
	return nil
}

// templateTopic is where producers send the messages of a topic without a route.
const templateTopic = "TBW102"

// queryPermissions finds read-only groups through the topic that each broker registers under its cluster's name. With
// clusterTopicEnable=false, that topic is not even readable, and shows nothing.
func (c *checker) queryPermissions(ctx context.Context, s *server) {
	clusters := make(map[string]bool)
	for _, g := range s.groups {
		clusters[g.Cluster] = true
	}
	s.readOnly = make(map[string]bool)
	for cluster := range clusters {
		if r, _ := c.queryRoute(ctx, s, cluster); r != nil { // clients do not need this query to succeed
			for _, q := range r.Queues {
				s.readOnly[q.Broker] = s.readOnly[q.Broker] || q.Perm&(protocol.PermRead|protocol.PermWrite) == protocol.PermRead
			}
		}
	}
}

// queryRoute returns nil if the topic has no route.
func (c *checker) queryRoute(ctx context.Context, s *server, topic string) (r *route, err error) {
	request := &protocol.Command{Code: protocol.GetRouteInfoByTopic, ExtFields: map[string]string{"topic": topic}}
	r = new(route)
	if body, err := c.query(ctx, s, request, r); body == nil {
		return nil, err
	}
	return r, nil
}

func (c *checker) queryTopics(ctx context.Context, s *server) error {
	queryTemplate := sync.OnceFunc(func() {
		r, _ := c.queryRoute(ctx, s, templateTopic) // it only improves the advice
		s.autoCreates = r != nil && fleet.Judge(r.model(nil)).Send.Extent != fleet.None
	})
	queries, ctx := errgroup.WithContext(ctx)
	queries.SetLimit(maxQueries)
	for _, topic := range c.Topics {
		queries.Go(func() error {
			r, err := c.queryRoute(ctx, s, topic)
			if r == nil && err == nil {
				queryTemplate()
			}
			s.mu.Lock()
			defer s.mu.Unlock()
			s.routes[topic] = r
			return err
		})
	}
	return queries.Wait()
}

// rejection is a name server's response with an error code.
type rejection struct{ *protocol.Command }

func (r rejection) Error() string { return fmt.Sprintf("code %d: %.200s", r.Code, r.Remark) }

// query decodes a response, and returns its body. That is nil if a topic does not exist.
func (c *checker) query(ctx context.Context, s *server, request *protocol.Command, into any) ([]byte, error) {
	request.Language, request.Version = protocol.Java, protocol.Version
	response, err := c.Transport.InvokeSync(ctx, s.addr, request)
	switch {
	case err != nil:
		return nil, err
	case response.Code == protocol.TopicNotExist:
		return nil, nil
	case response.Code != protocol.Success:
		return nil, rejection{response}
	}
	s.mu.Lock()
	s.isStale = s.isStale || strings.HasPrefix(response.Remark, protocol.RemarkIsolated)
	s.mu.Unlock()
	body := protocol.QuoteIntegerKeys(response.Body)
	if err := json.Unmarshal(body, into); err != nil {
		return nil, rejection{&protocol.Command{Remark: "invalid response: " + err.Error()}}
	}
	return body, nil
}

func (c *checker) judgeServer(s *server, err error) Result {
	r, name := Result{Check: "name-server", Subject: s.addr}, "name server "+s.addr
	rejected, isRejected := errors.AsType[rejection](err)
	switch {
	case err == nil && s.isStale:
		return r.with(Warning, name+" responds, but it is isolated and its routes may be stale", "Run on that peer: namesrv doctor")
	case err == nil && s.isProxy:
		return r.with(Passed, "proxy "+s.addr+" responds")
	case err == nil:
		return r.with(Passed, name+" responds")
	case !isRejected:
		how := c.classify(s.addr, err)
		return r.with(Failed, name+" "+how.text, c.Network.explainChoice(s.addr)+cmp.Or(how.advice, how.serverAdvice))
	case rejected.Code == protocol.RequestCodeNotSupported:
		return r.with(Failed, s.addr+" is not a name server", "This may be a broker's port. A name server's is usually 9876.")
	case brokerclient.Classify(brokerclient.Broker{}, 0, rejected.Command, nil).IsDenied():
		return r.with(Failed, name+" denies this client: "+rejected.Remark,
			"If your clients sign their requests, pass --access-key. To see the policy, run on a peer: namesrv access show")
	}
	return r.with(Failed, name+" rejects a query with "+err.Error(), "Run on a peer: namesrv doctor")
}

// views returns what a client would use of the responses, as one text for each topic or broker group.
func (s *server) views() map[string]string {
	all := make(map[string]string)
	if len(s.routes) == 0 {
		for name, g := range s.groups {
			all["broker "+name] = fmt.Sprint(g.Addrs)
		}
	}
	for topic, r := range s.routes {
		if r == nil {
			continue
		}
		parts := []string{r.order()}
		for _, g := range r.Groups {
			parts = append(parts, fmt.Sprint(g.Name, g.Addrs))
		}
		for _, q := range r.Queues {
			parts = append(parts, fmt.Sprint(q))
		}
		slices.Sort(parts) // the Apache NameServer uses no fixed order
		all["topic "+topic] = strings.Join(parts, " ")
	}
	return all
}
