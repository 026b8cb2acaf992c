package goclient

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strings"

	client "github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"
	"github.com/apache/rocketmq-client-go/v2/rlog"

	"namesrv/internal/testutil/process"
	"namesrv/internal/testutil/rocketmq"
)

// chatVariable is the environment variable that passes a [rocketmq.Chat] to a child process, as JSON.
const chatVariable = "GOCLIENT_CHAT"

// StartChat starts a [rocketmq.Chat] with the Go client. The client cannot choose a network namespace for its
// connections, so it runs in a copy of the test program, whose TestMain must call [ChatIfChild]. The caller must kill
// the process.
func StartChat(c rocketmq.Chat) (*process.Process, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(c)
	if err != nil {
		return nil, err
	}
	return process.Start(process.Config{
		Path: "nsenter", Args: []string{"--net=" + c.Netns, self}, Dir: c.Dir,
		Env: []string{chatVariable + "=" + string(text), "HOME=" + c.Dir},
	})
}

// ChatIfChild runs the client in a process that [StartChat] has started, and returns only if the client fails. In other
// processes, it returns nil at once.
func ChatIfChild() error {
	text := os.Getenv(chatVariable)
	if text == "" {
		return nil
	}
	var c rocketmq.Chat
	if err := json.Unmarshal([]byte(text), &c); err != nil {
		return err
	}
	if err := chat(c); err != nil {
		return err
	}
	select {}
}

func chat(c rocketmq.Chat) error {
	rlog.SetLogLevel("fatal")
	nameServer := primitive.NewPassthroughResolver([]string{c.NameServer})
	transactions, err := client.NewTransactionProducer(outcomes{},
		producer.WithNsResolver(nameServer), producer.WithGroupName("t-"+c.Name), producer.WithInstanceName(c.Name))
	if err != nil {
		return err
	}
	if err := transactions.Start(); err != nil {
		return err
	}
	// A broker asks for the outcome of a transaction only after a heartbeat, which a producer sends every 30 s. The
	// consumer has the same instance name, and sends a heartbeat for both when it starts.
	if err := printMessages(c, nameServer); err != nil {
		return err
	}
	if err := sendPlainAndOrdered(c, nameServer); err != nil {
		return err
	}
	for _, kind := range []string{"aborted", "committed", "checked"} {
		if _, err := transactions.SendMessageInTransaction(context.Background(), primitive.NewMessage(c.Topic, []byte(c.Name+" "+kind))); err != nil {
			return err
		}
	}
	return nil
}

func printMessages(c rocketmq.Chat, nameServer primitive.NsResolver) error {
	push, err := client.NewPushConsumer(
		consumer.WithNsResolver(nameServer), consumer.WithGroupName("c-"+c.Name), consumer.WithInstance(c.Name),
		consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset), consumer.WithConsumerOrder(true))
	if err != nil {
		return err
	}
	err = push.Subscribe(c.Topic, consumer.MessageSelector{}, func(_ context.Context, batch ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		for _, msg := range batch {
			fmt.Printf("received %s\n", msg.Body)
		}
		return consumer.ConsumeSuccess, nil
	})
	if err != nil {
		return err
	}
	return push.Start()
}

func sendPlainAndOrdered(c rocketmq.Chat, nameServer primitive.NsResolver) error {
	p, err := client.NewProducer(
		producer.WithNsResolver(nameServer), producer.WithGroupName("p-"+c.Name), producer.WithInstanceName("p-"+c.Name),
		producer.WithQueueSelector(producer.NewHashQueueSelector())) // chooses a random queue for a message without a key
	if err != nil {
		return err
	}
	if err := p.Start(); err != nil {
		return err
	}
	for i := range c.Count {
		plain := primitive.NewMessage(c.Topic, fmt.Appendf(nil, "%s plain %d", c.Name, i))
		ordered := primitive.NewMessage(c.Topic, fmt.Appendf(nil, "%s ordered %d", c.Name, i)).WithShardingKey(c.Name)
		for _, msg := range []*primitive.Message{plain, ordered} {
			if _, err := p.SendSync(context.Background(), msg); err != nil {
				return err
			}
		}
	}
	return nil
}

// outcomes ends each transaction as the body of its message says.
type outcomes struct{}

func (outcomes) ExecuteLocalTransaction(msg *primitive.Message) primitive.LocalTransactionState {
	if strings.HasSuffix(string(msg.Body), " checked") {
		return primitive.UnknowState
	}
	return outcomeOf(msg.Body)
}

func (outcomes) CheckLocalTransaction(msg *primitive.MessageExt) primitive.LocalTransactionState {
	return outcomeOf(msg.Body)
}

func outcomeOf(body []byte) primitive.LocalTransactionState {
	if strings.HasSuffix(string(body), " aborted") {
		return primitive.RollbackMessageState
	}
	return primitive.CommitMessageState
}
