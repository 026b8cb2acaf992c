package main

import (
	"context"
	"slices"

	"namesrv/admin/client"
	"namesrv/remoting/protocol"
)

// userTopics returns the topics that users have created. It leaves out those that RocketMQ creates, and those that each broker
// creates with its own name and with the name of its cluster.
func userTopics(client *client.Client, ctx context.Context) ([]string, error) {
	topics, err := client.Topics(ctx)
	if err != nil {
		return nil, err
	}
	brokers, err := client.Brokers(ctx)
	if err != nil {
		return nil, err
	}
	owners := make(map[string]bool)
	for _, b := range brokers {
		owners[b.Name], owners[b.Cluster] = true, true
	}
	return slices.DeleteFunc(topics, func(topic string) bool { return owners[topic] || protocol.IsSystemTopic(topic) }), nil
}
