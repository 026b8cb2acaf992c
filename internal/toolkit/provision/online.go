package provision

import (
	"context"
	"encoding/json"
	"fmt"
)

// OnlineGroup is what a broker knows from the heartbeats of a group's consumers.
type OnlineGroup struct {
	Model  string              `json:"messageModel"`
	Topics map[string]struct{} `json:"subscriptionTable"`
}

// IsBroadcasting reports whether each consumer gets all messages, and keeps its own offsets.
func (g OnlineGroup) IsBroadcasting() bool { return g.Model == "BROADCASTING" }

// OnlineGroup returns a group without topics if none of its consumers is connected.
func (b *Broker) OnlineGroup(ctx context.Context, name string) (online OnlineGroup, err error) {
	response, err := b.Call(ctx, getConsumers, Fields{"consumerGroup": name}, nil)
	if response != nil && response.Code == consumerNotOnline {
		return online, nil
	}
	if err != nil {
		return online, err
	}
	if err := json.Unmarshal(response.Body, &online); err != nil {
		return online, fmt.Errorf("decode the consumers of %s on %s: %w", name, b, err)
	}
	return online, nil
}
