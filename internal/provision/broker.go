package provision

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"namesrv/internal/nameserver/brokerclient"
	"namesrv/remoting/protocol"
)

// Request codes that only brokers serve, from RocketMQ's RequestCode.
const (
	PullMessage       protocol.Code = 11
	commitOffset      protocol.Code = 15
	updateTopicList   protocol.Code = 18 // since 5.3.0
	getTopics         protocol.Code = 21
	getMaxOffset      protocol.Code = 30
	GetMinOffset      protocol.Code = 31
	getOffsets        protocol.Code = 43
	GetDelayOffsets   protocol.Code = 45
	updateGroup       protocol.Code = 200
	getGroups         protocol.Code = 201
	updateGroupList   protocol.Code = 225 // since 5.3.1
	updateReadBan     protocol.Code = 353
	updateRequestMode protocol.Code = 401
	getRequestModes   protocol.Code = 402 // since 5.0
	ListUsers         protocol.Code = 3005
	ListACLs          protocol.Code = 3010
)

var errUnsupported = errors.New("its release does not support this request")

// Fields are the named values of a request.
type Fields = map[string]string

// Broker is one running broker. Its methods may be called concurrently.
type Broker struct {
	brokerclient.Broker
	Settings  brokerclient.Settings
	Version   int32 // its release, from RocketMQ's MQVersion
	transport brokerclient.Transport
}

func (b *Broker) String() string { return b.Name + " at " + b.Addr }

// Connect reads the settings of a broker, which also proves that it belongs to the given group.
func Connect(ctx context.Context, transport brokerclient.Transport, name, addr string) (*Broker, error) {
	b := &Broker{Name: name, Addr: addr, transport: transport}
	response, err := b.Call(ctx, protocol.GetBrokerConfig, nil, nil)
	if err != nil {
		return nil, err
	}
	b.Settings, b.Version = response.Body, response.Version
	return b, nil
}

// IsEnabled reads a setting as the broker does: any letter case is true, but "true" with a trailing space is not.
func (b *Broker) IsEnabled(setting string) bool {
	return strings.EqualFold(b.Settings.Get(setting), "true")
}

// Number returns a setting, or 0 if the broker's release lacks it.
func (b *Broker) Number(setting string) int {
	n, _ := strconv.Atoi(b.Settings.Get(setting))
	return n
}

// IsVersion5 reports whether the broker runs 5.0 or later. Its settings cannot tell, because it also returns the lines
// of its file that it does not understand.
func (b *Broker) IsVersion5() bool { return b.Version >= protocol.V5_0_0 }

// Call sends a request, with a JSON body unless body is nil. If the broker rejects the request, Call returns both the
// response and an error.
func (b *Broker) Call(ctx context.Context, code protocol.Code, f Fields, body any) (*protocol.Command, error) {
	request := &protocol.Command{Code: code, Version: protocol.Version, ExtFields: f}
	if body != nil {
		var err error
		if request.Body, err = json.Marshal(body); err != nil {
			return nil, err
		}
	}
	response, err := b.transport.InvokeSync(ctx, b.Addr, request)
	result := brokerclient.Classify(b.Broker, code, response, err)
	switch {
	case result.Outcome == brokerclient.Responded:
		return response, nil
	case result.Outcome == brokerclient.NoResponse:
		return nil, fmt.Errorf("%s at %w. Run this command where clients can reach the brokers, which a peer's "+
			"container may not, and with --tls if they require it", b.Name, result.Err())
	case result.IsDenied():
		return response, fmt.Errorf("%s denies request %d: %.200s. Pass an administrator's key with --access-key",
			b, code, response.Remark)
	case result.Outcome == brokerclient.Rejected && response.Code == protocol.RequestCodeNotSupported:
		return response, fmt.Errorf("request %d to %s: %w", code, b, errUnsupported)
	}
	return response, fmt.Errorf("request %d to %s: %w", code, b.Name, result.Err())
}

func (b *Broker) send(ctx context.Context, code protocol.Code, f Fields, body any) error {
	_, err := b.Call(ctx, code, f, body)
	return err
}

// Get decodes the response to a request without fields. An empty body leaves the result as it is.
func (b *Broker) Get(ctx context.Context, code protocol.Code, result any) error {
	response, err := b.Call(ctx, code, nil, nil)
	if err != nil || len(response.Body) == 0 {
		return err
	}
	if err := json.Unmarshal(protocol.QuoteIntegerKeys(response.Body), result); err != nil {
		return fmt.Errorf("decode the response of %s to request %d: %w", b, code, err)
	}
	return nil
}

// Status returns the values that "mqadmin brokerStatus" prints.
func (b *Broker) Status(ctx context.Context) (map[string]string, error) {
	var body struct {
		Table map[string]string `json:"table"`
	}
	err := b.Get(ctx, protocol.GetBrokerRuntimeInfo, &body)
	return body.Table, err
}

// QueueEnd returns the offset that the next message of a queue will get.
func (b *Broker) QueueEnd(ctx context.Context, topic string, queue int) (int64, error) {
	return b.QueueOffset(ctx, getMaxOffset, topic, queue)
}

func (b *Broker) QueueOffset(ctx context.Context, code protocol.Code, topic string, queue int) (int64, error) {
	response, err := b.Call(ctx, code, Fields{"topic": topic, "queueId": strconv.Itoa(queue)}, nil)
	if err != nil {
		return 0, err
	}
	offset, err := strconv.ParseInt(response.ExtFields["offset"], 10, 64)
	if err != nil {
		return 0, fmt.Errorf("decode the offset of %s on %s: %w", topic, b, err)
	}
	return offset, nil
}

// QueueRange is the part of a queue that has not expired.
type QueueRange struct {
	Queue int   `json:"queueId"`
	Start int64 `json:"minOffset"`
	End   int64 `json:"maxOffset"`
}

// queueStats matches one queue in the response to [protocol.GetTopicStats]. Its keys are objects, so it is not JSON.
var queueStats = regexp.MustCompile(`(\{[^{}]*"queueId"[^{}]*\}):(\{[^{}]*"maxOffset"[^{}]*\})`)

// QueueRanges returns the ranges of a topic's read and write queues, by queue ID.
func (b *Broker) QueueRanges(ctx context.Context, t Topic) (map[int]QueueRange, error) {
	response, err := b.Call(ctx, protocol.GetTopicStats, Fields{"topic": t.Name}, nil)
	if err != nil {
		return nil, err
	}
	ranges := make(map[int]QueueRange)
	for _, match := range queueStats.FindAllSubmatch(response.Body, -1) {
		var r QueueRange
		if err := errors.Join(json.Unmarshal(match[1], &r), json.Unmarshal(match[2], &r)); err != nil {
			return nil, fmt.Errorf("decode the offsets of %s on %s: %w", t.Name, b, err)
		}
		ranges[r.Queue] = r
	}
	if want := max(t.ReadQueues, t.WriteQueues); len(ranges) < want {
		return nil, fmt.Errorf("%s reports %d of the %d queues of %s", b, len(ranges), want, t.Name)
	}
	return ranges, nil
}
