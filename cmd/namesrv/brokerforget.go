package main

import (
	"context"
	"fmt"

	"github.com/urfave/cli/v2"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/cmd/namesrv/internal/kit"
)

func brokerForgetCommand() *cli.Command {
	return &cli.Command{
		Name: "forget", Usage: "forget a broker that is gone for good", ArgsUsage: "NAME",
		Description: "Discards the broker's remembered topics and ends its drain. \"namesrv doctor\" stops reporting it,\n" +
			"and its topics can no longer be restored. Fails if its master or a slave is still registered.\n\n" +
			"Example:\n  namesrv broker forget broker-a",
		Flags: kit.ClientFlags(yesFlag()),
		Action: func(c *cli.Context) error {
			// Refuse before the prompt. brokerForget checks again, because the broker can return during it.
			err := kit.RunChange(c, func(ctx context.Context, client *client.Client) error {
				return checkGone(ctx, client, c.Args().First())
			})
			if err != nil {
				return err
			}
			return withOrderCheck(api.ActionUndrain, "", kit.ChangeAction("namesrv doctor", brokerForget))(c)
		},
	}
}

// forgottenBroker is the output of "namesrv broker forget" with -o json.
type forgottenBroker struct {
	Broker    string `json:"broker"`
	Forgotten int    `json:"forgotten"`
	Undrained bool   `json:"undrained"`
}

// brokerForget uses two writes that older peers also support. If the second fails, repeating the command completes it.
func brokerForget(ctx context.Context, client *client.Client, c *cli.Context) (any, string, error) {
	broker := c.Args().First()
	if err := checkGone(ctx, client, broker); err != nil {
		return nil, "", err
	}
	topics, forgetErr := client.ForgetLostTopics(ctx, broker)
	if forgetErr != nil && !kit.IsNotFound(forgetErr) {
		return nil, "", forgetErr
	}
	result := forgottenBroker{Broker: broker, Forgotten: topics}
	sentence := fmt.Sprintf("forgot %s and %s", kit.Cell(broker), kit.Quantity(topics, "topic", "topics"))
	switch err := client.Undrain(ctx, broker); {
	case kit.IsNotFound(err): // not drained
		return result, sentence, forgetErr
	case err != nil:
		return nil, "", fmt.Errorf("%s, but failed to end its drain: %w", sentence, err)
	}
	result.Undrained = true
	return result, sentence + ", and ended its drain", nil
}

func checkGone(ctx context.Context, client *client.Client, broker string) error {
	registered, err := client.Brokers(ctx)
	if err != nil {
		return err
	}
	for _, b := range registered {
		if b.Name == broker {
			return fmt.Errorf("broker %q is still registered at %s: stop it, and wait until it is gone",
				broker, kit.Cell(b.Address))
		}
	}
	return nil
}
