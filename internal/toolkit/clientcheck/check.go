package clientcheck

import (
	"context"
	"slices"
	"strings"
	"time"

	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/util/wait"
)

// A check has three steps, each of which must end a fixed time after its start.
const (
	serversDone = 3 * time.Second // the timeout of Java clients
	brokersDone = 8200 * time.Millisecond
	allDone     = 9500 * time.Millisecond

	settleTime = 500 * time.Millisecond // for a change to reach all name servers
)

// Config says what to check.
type Config struct {
	List        string   // of name servers, exactly as clients have it
	NameServers []string // the result of ParseList
	Topics      []string // if there are none, all brokers are checked
	Transport   brokerclient.Transport
	Network     *Network // that Transport uses
	UsesTLS     bool
}

// Status is the outcome of one check.
type Status string

// The outcomes of a check.
const (
	Passed  Status = "ok"
	Warning Status = "warning" // clients work, but with less redundancy
	Failed  Status = "failed"
	Skipped Status = "skipped" // it could not be performed
)

const checkDisk = "disk"

// Result is one check.
type Result struct {
	Check   string `json:"check"`   // name-server, agreement, route, broker, disk or master-has-topic
	Subject string `json:"subject"` // an address or a topic; "" if the check concerns all
	Status  Status `json:"status"`
	Text    string `json:"text"`
	Advice  string `json:"advice"` // the likely cause and the next step, in one or more lines
}

func (r Result) with(status Status, text string, advice ...string) Result {
	r.Status, r.Text, r.Advice = status, text, strings.Join(advice, "\n")
	return r
}

func isFailed(r Result) bool { return r.Status == Failed }

// checker holds what the steps share.
type checker struct {
	Config
	client *brokerclient.Client
}

// Run performs all checks within ten seconds.
func Run(ctx context.Context, cfg Config) []Result {
	c, began := &checker{cfg, brokerclient.New(brokerclient.Config{Pooled: cfg.Transport})}, time.Now()
	step := func(done time.Duration, do func(context.Context)) {
		ctx, cancel := context.WithDeadline(ctx, began.Add(done))
		defer cancel()
		do(ctx)
	}
	var servers []*server
	step(serversDone, func(ctx context.Context) { servers = c.queryServers(ctx, cfg.NameServers) })
	results := c.judgeList()
	for _, s := range servers {
		results = append(results, s.result)
	}
	if servers = slices.DeleteFunc(servers, func(s *server) bool { return isFailed(s.result) }); len(servers) == 0 {
		return results
	}
	brokers := c.brokersIn(servers)
	step(brokersDone, func(ctx context.Context) { c.probeBrokers(ctx, brokers) })

	later := servers // a second look tells a problem from a route that is just changing
	if suspected := c.judge(servers, later, brokers); slices.ContainsFunc(suspected, isFailed) {
		step(allDone, func(ctx context.Context) {
			wait.Sleep(ctx, settleTime)
			later = c.queryAgain(ctx, servers)
		})
	}
	return append(results, c.judge(servers, later, brokers)...)
}

// judge returns the results for two rounds of responses from the same name servers.
func (c *checker) judge(first, later []*server, brokers brokerList) (results []Result) {
	if first, later := withoutProxies(first), withoutProxies(later); len(first) > 1 { // each proxy lists its own address
		results = append(results, agreement(first, later))
	}
	for _, topic := range c.Topics {
		results = append(results, c.judgeRoute(topic, later, brokers))
	}
	return append(results, c.judgeBrokers(brokers, later)...)
}
