package harness

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

const (
	callTimeout = 10 * time.Second
	tryTimeout  = 3 * time.Second
)

// Namespace is the namespace of the key-value entries that [Put] and [CheckKept] use.
const Namespace = "test"

// Dial opens a connection for RocketMQ requests. It closes when the test ends.
func Dial(t *testing.T, addr string) *rocketmq.Conn {
	t.Helper()
	c, err := rocketmq.Dial(Context(t, callTimeout), addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// DialAll opens one connection to each server of a cluster.
func DialAll(t *testing.T, c *Cluster) (conns []*rocketmq.Conn) {
	t.Helper()
	for _, n := range c.Nodes {
		conns = append(conns, Dial(t, n.Client))
	}
	return conns
}

// DialTCP opens a connection for raw bytes. It closes when the test ends.
func DialTCP(t *testing.T, addr string) net.Conn {
	t.Helper()
	nc, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { nc.Close() })
	return nc
}

// Exchange sends a RocketMQ request over a raw connection and returns the response.
func Exchange(nc net.Conn, f *rocketmq.Frame) (*rocketmq.Frame, error) {
	_ = nc.SetDeadline(time.Now().Add(callTimeout))
	if _, err := nc.Write(f.Encode()); err != nil {
		return nil, err
	}
	return rocketmq.ReadFrame(nc)
}

// Query sends a request over a new connection. It fails the test if there is no response.
func Query(t *testing.T, addr string, f *rocketmq.Frame) *rocketmq.Frame {
	t.Helper()
	response, err := rocketmq.Query(Context(t, callTimeout), addr, f)
	if err != nil {
		t.Fatal(err)
	}
	return response
}

// Try sends a request over a new connection. It returns an error if no response arrives in time, or if the response has an
// error code.
func Try(t *testing.T, addr string, f *rocketmq.Frame) (*rocketmq.Frame, error) {
	t.Helper()
	response, err := rocketmq.Query(Context(t, tryTimeout), addr, f)
	return response, rocketmq.ErrorOf(response, err)
}

// MustCall sends a request and fails the test if the response is not a success.
func MustCall(t *testing.T, conn *rocketmq.Conn, f *rocketmq.Frame) {
	t.Helper()
	if err := rocketmq.ErrorOf(conn.Call(Context(t, callTimeout), f)); err != nil {
		t.Fatalf("request %d: %v", f.Code, err)
	}
}

// Decode parses the JSON body of a response. It fails the test if the response has an error code.
func Decode(t *testing.T, response *rocketmq.Frame, into any) {
	t.Helper()
	err := errors.New(response.Remark)
	if response.Code == rocketmq.Success {
		err = json.Unmarshal(response.Body, into)
	}
	if err != nil {
		t.Fatalf("code %d: %v: %.300s", response.Code, err, response.Body)
	}
}

// Put stores a key with a value in the namespace [Namespace]. It repeats a failed request for a while, because the
// cluster may have no leader at the moment.
func Put(t *testing.T, addr, key, value string) {
	t.Helper()
	Eventually(t, callTimeout, "put at "+addr, func() error {
		_, err := Try(t, addr, rocketmq.PutKV(Namespace, key, value))
		return err
	})
}

// CheckKept fails the test unless all given keys in the namespace [Namespace] have the value "kept".
func CheckKept(t *testing.T, n *Node, keys ...string) {
	t.Helper()
	Eventually(t, callTimeout, "values of "+n.ID, func() error {
		for _, key := range keys {
			response, err := Try(t, n.Client, rocketmq.GetKV(Namespace, key))
			if err != nil {
				return err
			}
			if value := response.Fields["value"]; value != "kept" {
				t.Fatalf("key %s at %s has the value %q", key, n.ID, value)
			}
		}
		return nil
	})
}

// KVList returns the key-value entries that a server has in a namespace.
func KVList(t *testing.T, n *Node, namespace string) map[string]string {
	t.Helper()
	var list struct {
		Table map[string]string `json:"table"`
	}
	Decode(t, Query(t, n.Client, rocketmq.KVList(namespace)), &list)
	return list.Table
}

// Topics asks a server for the names of all topics, and sorts them.
func Topics(t *testing.T, addr string) []string {
	t.Helper()
	var list struct {
		Topics []string `json:"topicList"`
	}
	Decode(t, Query(t, addr, rocketmq.AllTopics()), &list)
	slices.Sort(list.Topics)
	return list.Topics
}

// Queues returns the number of read queues of a topic. It fails the test unless exactly one broker has the topic.
func Queues(t *testing.T, n *Node, topic string) int {
	t.Helper()
	var route struct {
		QueueDatas []struct{ ReadQueueNums int }
	}
	Decode(t, Query(t, n.Client, rocketmq.RouteOf(topic)), &route)
	if len(route.QueueDatas) != 1 {
		t.Fatalf("%s shows %s at %d brokers, want one", n.ID, topic, len(route.QueueDatas))
	}
	return route.QueueDatas[0].ReadQueueNums
}

// Settings asks a server for its settings, like the command "mqadmin getNamesrvConfig".
func Settings(t *testing.T, n *Node) string {
	t.Helper()
	response, err := Try(t, n.Client, &rocketmq.Frame{Code: rocketmq.CodeGetConfig})
	if err != nil {
		t.Fatal(err)
	}
	return string(response.Body)
}

// IsFromIsolatedPeer reports whether the remark of a response says that the peer was isolated, so that no majority has confirmed it.
func IsFromIsolatedPeer(response *rocketmq.Frame) bool {
	return strings.HasPrefix(response.Remark, "this peer is alone")
}

// Contains returns an error if the body of a response does not contain the text.
func Contains(body []byte, text string) error {
	if !bytes.Contains(body, []byte(text)) {
		return fmt.Errorf("no %q in %.300s", text, body)
	}
	return nil
}

// Lacks returns an error if the body of a response contains the text.
func Lacks(body []byte, text string) error {
	if bytes.Contains(body, []byte(text)) {
		return fmt.Errorf("unexpected %q in %.300s", text, body)
	}
	return nil
}

// SameResponses fails the test unless all servers return the same bytes for the list of brokers, the list of topics, and
// the routes of the given topics. It tries again for a few seconds, because a broker may register between two requests.
func SameResponses(t *testing.T, addrs []string, topics []string) {
	t.Helper()
	for _, f := range ReadRequests(topics) {
		Eventually(t, 3*time.Second, fmt.Sprintf("the same answer to request %d %v", f.Code, f.Fields), func() error {
			return rocketmq.ErrorOf(SameResponse(t.Context(), addrs, f))
		})
	}
}

// ReadRequests returns requests for the list of brokers, the list of topics, and the routes of the given topics.
func ReadRequests(topics []string) []*rocketmq.Frame {
	requests := []*rocketmq.Frame{rocketmq.ClusterInfo(), rocketmq.AllTopics()}
	for _, topic := range topics {
		requests = append(requests, rocketmq.RouteOf(topic), rocketmq.LegacyRouteOf(topic))
	}
	return requests
}

// SameResponse sends a request to several servers and returns their response. It returns an error if the responses differ.
func SameResponse(ctx context.Context, addrs []string, f *rocketmq.Frame) (first *rocketmq.Frame, err error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	for _, addr := range addrs {
		response, err := rocketmq.Query(ctx, addr, f)
		if err != nil {
			return nil, err
		}
		if first == nil {
			first = response
		}
		if response.Code != first.Code || !bytes.Equal(response.Body, first.Body) {
			return nil, fmt.Errorf("%s answers code %d\n%s\n%s answers code %d\n%s", addrs[0], first.Code, first.Body, addr, response.Code, response.Body)
		}
	}
	return first, nil
}
