package main

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/fsm"
	"namesrv/internal/util/terminal"
	"namesrv/remoting/protocol"
)

func brokerForgetCommand() *cli.Command {
	return &cli.Command{
		Name: "forget", Usage: "forget a broker that is gone for good", ArgsUsage: "NAME",
		Description: "Discards the broker's remembered topics and ends its drain. \"namesrv doctor\" stops reporting it,\n" +
			"and its topics can no longer be restored. Fails if its master or a slave is still registered.\n\n" +
			"A drained broker is first removed from the entries in ORDER_TOPIC_CONFIG, so that the end of the drain\n" +
			"does not return it to the routes of ordered topics. An entry that lists no other broker is deleted.\n\n" +
			"Example:\n  namesrv broker forget broker-a",
		Flags:  cliutil.ClientFlags(&cli.BoolFlag{Name: flagYes, Usage: "has no effect, because the command moves no keys"}),
		Action: cliutil.ChangeAction("namesrv doctor", brokerForget),
	}
}

// forgottenBroker is the output of "namesrv broker forget" with -o json.
type forgottenBroker struct {
	Broker    string `json:"broker"`
	Forgotten int    `json:"forgotten"`
	Undrained bool   `json:"undrained"`

	Ordered []string `json:"ordered_topics"` // topics from whose order configuration the broker was removed
}

// brokerForget uses several writes. If one fails, repeating the command completes it.
func brokerForget(ctx context.Context, client *client.Client, c *cli.Context) (any, string, error) {
	broker := c.Args().First()
	if err := checkGone(ctx, client, broker); err != nil {
		return nil, "", err
	}
	ordered, err := removeDrainedFromOrders(ctx, client, broker)
	if err != nil {
		return nil, "", err
	}
	topics, forgetErr := client.ForgetLostTopics(ctx, broker)
	if forgetErr != nil && !api.IsNotFound(forgetErr) {
		return nil, "", forgetErr
	}
	result := forgottenBroker{Broker: broker, Forgotten: topics, Ordered: ordered}
	sentence := fmt.Sprintf("forgot %s and %s", terminal.Cell(broker), terminal.Quantity(topics, "topic", "topics"))
	switch err := client.Undrain(ctx, broker); {
	case api.IsNotFound(err): // not drained
		return result, sentence, forgetErr
	case err != nil:
		return nil, "", fmt.Errorf("%s, but failed to end its drain: %w", sentence, err)
	}
	result.Undrained = true
	sentence += ", and ended its drain"
	if len(ordered) > 0 {
		sentence += fmt.Sprintf("\nremoved it from the order configuration of %s: %s",
			terminal.Quantity(len(ordered), "topic", "topics"), joinTopics(ordered, maxNamedTopics))
	}
	return result, sentence, nil
}

// removeDrainedFromOrders removes a drained broker from all order configurations, and returns their topics. Routes
// already omit such a broker, so no keys move. For a broker that is not drained they would, so it stays listed.
func removeDrainedFromOrders(ctx context.Context, client *client.Client, broker string) ([]string, error) {
	var changed []string
	var orders map[string]string
	_, err := client.GetKV(ctx, fsm.DrainNamespace, broker)
	if err == nil {
		orders, err = client.ListKV(ctx, fsm.OrderNamespace)
	}
	if err != nil && !api.IsNotFound(err) {
		return nil, err
	}
	for _, topic := range slices.Sorted(maps.Keys(orders)) {
		switch rest := orderWithout(orders[topic], broker); {
		case rest == orders[topic]:
			continue
		case strings.Trim(rest, ";") == "":
			err = client.DeleteKV(ctx, fsm.OrderNamespace, topic)
		default:
			err = client.PutKV(ctx, fsm.OrderNamespace, topic, rest)
		}
		if err != nil {
			return nil, fmt.Errorf("%s is still drained, because the order configuration of %s could not be updated: %w",
				terminal.Cell(broker), terminal.Cell(topic), err)
		}
		changed = append(changed, topic)
	}
	return changed, nil
}

// orderWithout removes a broker from an order configuration, such as "broker-a:4;broker-b:4".
func orderWithout(order, broker string) string {
	return protocol.OrderWithout(order, func(name string) bool { return name == broker })
}

func checkGone(ctx context.Context, client *client.Client, broker string) error {
	registered, err := client.Brokers(ctx)
	if err != nil {
		return err
	}
	for _, b := range registered {
		if b.Name == broker {
			return fmt.Errorf("broker %q is still registered at %s: stop it, and wait until it is gone",
				broker, terminal.Cell(b.Address))
		}
	}
	return nil
}
