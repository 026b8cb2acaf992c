package goclient

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	client "github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"
	"github.com/apache/rocketmq-client-go/v2/rlog"

	"namesrv/test/system/harness"
)

const (
	sendInterval   = 5 * time.Millisecond
	consumeTimeout = time.Minute
)

// clientNumber makes the instance name of each RocketMQ client unique. In a process, all clients with the same instance
// name share one list of name servers, but tests need clients with different lists.
var clientNumber atomic.Int64

// Client is the RocketMQ client for Go. It can send messages to any topic, and it consumes the messages of one topic.
type Client struct {
	Producer client.Producer
	Consumer client.PushConsumer
	ID       string // the producer group is p-ID and the consumer group is c-ID

	mu  sync.Mutex // guards the field below
	got map[string]bool
}

// Start starts a client that consumes the given topic and knows only the given name servers.
func Start(t *testing.T, topic string, nameServers ...string) *Client {
	t.Helper()
	return StartWith(t, topic, primitive.NewPassthroughResolver(nameServers))
}

// StartWith starts a client like [Start], but the client asks the resolver for its list of name servers. The list can
// change while the client runs.
func StartWith(t *testing.T, topic string, nameServers primitive.NsResolver) *Client {
	t.Helper()
	rlog.SetLogLevel("fatal") // otherwise the client logs each lost connection
	id := fmt.Sprintf("test-%d", clientNumber.Add(1))
	c := &Client{ID: id, got: map[string]bool{}}
	var err error
	c.Producer, err = client.NewProducer(
		producer.WithNsResolver(nameServers),
		producer.WithGroupName("p-"+id), producer.WithInstanceName("p-"+id))
	if err != nil {
		t.Fatal(err)
	}
	c.Consumer, err = client.NewPushConsumer(
		consumer.WithNsResolver(nameServers),
		consumer.WithGroupName("c-"+id), consumer.WithInstance("c-"+id),
		consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset))
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Consumer.Subscribe(topic, consumer.MessageSelector{}, c.consume); err != nil {
		t.Fatal(err)
	}
	if err := c.Producer.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Producer.Shutdown() })
	if err := c.Consumer.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Consumer.Shutdown() })
	return c
}

func (c *Client) consume(_ context.Context, batch ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, msg := range batch {
		c.got[string(msg.Body)] = true
	}
	return consumer.ConsumeSuccess, nil
}

// Send sends one message and waits until the broker has stored it.
func (c *Client) Send(ctx context.Context, topic, body string) error {
	r, err := c.Producer.SendSync(ctx, primitive.NewMessage(topic, []byte(body)))
	if err != nil {
		return err
	}
	if r.Status != primitive.SendOK {
		return fmt.Errorf("send status %d", r.Status)
	}
	return nil
}

// SendMany sends the given number of messages with different bodies, and returns the bodies.
func (c *Client) SendMany(t *testing.T, topic string, count int) (sent []string) {
	t.Helper()
	for i := range count {
		sent = append(sent, fmt.Sprintf("%s %d", topic, i))
		if err := c.Send(harness.Context(t, time.Minute), topic, sent[i]); err != nil {
			t.Fatalf("message %d: %v", i, err)
		}
	}
	return sent
}

// AwaitConsumed waits until the client has consumed a message with each of the given bodies.
func (c *Client) AwaitConsumed(t *testing.T, sent []string) {
	t.Helper()
	harness.Eventually(t, consumeTimeout, "all messages consumed", func() error {
		c.mu.Lock()
		defer c.mu.Unlock()
		for i, body := range sent {
			if !c.got[body] {
				return fmt.Errorf("message %d of %d (%s) is missing; %d were consumed", i, len(sent), body, len(c.got))
			}
		}
		return nil
	})
}

// Sender continuously sends messages to one topic until [Sender.Check] is called.
type Sender struct {
	cancel context.CancelFunc
	wg     sync.WaitGroup
	sent   []string // bodies of the sent messages; read it only after the sender has stopped
	errs   []error  // errors of failed messages; read it only after the sender has stopped
}

// StartSender starts to send messages to the topic, one after the other.
func (c *Client) StartSender(t *testing.T, topic string) *Sender {
	ctx, cancel := context.WithCancel(t.Context())
	s := &Sender{cancel: cancel}
	s.wg.Go(func() {
		tick := time.NewTicker(sendInterval)
		defer tick.Stop()
		for i := 0; ; i++ {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
			body := fmt.Sprintf("steady %d", i)
			if err := c.Send(context.WithoutCancel(ctx), topic, body); err != nil {
				s.errs = append(s.errs, fmt.Errorf("%s: %w", body, err))
				continue
			}
			s.sent = append(s.sent, body)
		}
	})
	t.Cleanup(s.stop)
	return s
}

func (s *Sender) stop() {
	s.cancel()
	s.wg.Wait()
}

// Check stops the sender. It fails the test if a message could not be sent, or if one of the given consumers does not
// get all messages.
func (s *Sender) Check(t *testing.T, what string, consumers ...*Client) {
	t.Helper()
	s.stop()
	t.Logf("%s: %d messages sent, %d failed", what, len(s.sent), len(s.errs))
	for _, err := range s.errs {
		t.Error(err)
	}
	if len(s.sent) == 0 {
		t.Error("no message was sent")
	}
	for _, c := range consumers {
		c.AwaitConsumed(t, s.sent)
	}
}
