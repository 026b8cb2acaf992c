package goclient

import (
	"context"

	"github.com/apache/rocketmq-client-go/v2/admin"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/rlog"
)

// Queues looks up the writable queues of a topic at one name server. Each call uses a new client, so that no cached
// route can hide a wrong response. Calls must not overlap, because all admin clients of a process share one instance.
func Queues(ctx context.Context, nameServer, topic string) ([]*primitive.MessageQueue, error) {
	rlog.SetLogLevel("fatal")
	client, err := admin.NewAdmin(admin.WithResolver(primitive.NewPassthroughResolver([]string{nameServer})))
	if err != nil {
		return nil, err
	}
	defer client.Close()
	return client.FetchPublishMessageQueues(ctx, topic)
}
