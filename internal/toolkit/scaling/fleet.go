package scaling

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/fsm"
	"namesrv/internal/toolkit/provision"
	"namesrv/remoting/protocol"
)

// fleet is what the peers know about the brokers.
type fleet struct {
	brokers      []api.Broker
	stopped      []api.StoppedBroker
	systemTopics []string          // sorted
	orders       map[string]string // the order configurations, by topic
}

func (c *Config) readFleet() (f fleet, err error) {
	err = c.Query(func(ctx context.Context, peer *client.Client) (err error) {
		if f.brokers, err = peer.Brokers(ctx); err != nil {
			return err
		}
		if f.stopped, err = peer.StoppedBrokers(ctx); err != nil {
			return err
		}
		if f.systemTopics, err = peer.SystemTopics(ctx); err != nil {
			return err
		}
		if f.orders, err = peer.ListKV(ctx, fsm.OrderNamespace); api.IsNotFound(err) {
			return nil
		}
		return err
	})
	return f, err
}

func (f fleet) isUserTopic(t provision.Topic) bool {
	_, isSystem := slices.BinarySearch(f.systemTopics, t.Name)
	return !isSystem && !protocol.HasSystemName(t.Name)
}

// members returns the master and the slaves of a broker group.
func (f fleet) members(name string) []api.Broker {
	return slices.DeleteFunc(slices.Clone(f.brokers), func(b api.Broker) bool { return b.Name != name })
}

func (f fleet) master(name string) (api.Broker, error) {
	members := f.members(name)
	if len(members) == 0 {
		return api.Broker{}, fmt.Errorf("no broker %q is registered; see: namesrv broker list", name)
	}
	at := slices.IndexFunc(members, isMaster)
	if at < 0 {
		return api.Broker{}, fmt.Errorf("%s has no master; see: namesrv doctor", name)
	}
	return members[at], nil
}

func isMaster(b api.Broker) bool { return b.ID == 0 }

// otherMasters connects to the masters of the other groups in a broker's cluster. Other clusters can have other keys.
func (c *Config) otherMasters(ctx context.Context, f fleet, of api.Broker) (masters []*provision.Broker, err error) {
	for _, b := range f.brokers {
		if !isMaster(b) || b.Cluster != of.Cluster || b.Name == of.Name {
			continue
		}
		master, err := c.connect(ctx, b.Name, b.Address)
		if err != nil {
			return nil, err
		}
		masters = append(masters, master)
	}
	return masters, nil
}

// absentMasters describes the brokers that cannot be queried, although they may have the only offsets of a group.
func (f fleet) absentMasters(cluster string) (absent []string) {
	for _, b := range f.brokers {
		if b.Cluster == cluster && !slices.ContainsFunc(f.members(b.Name), isMaster) {
			absent = append(absent, b.Name+" has no master")
		}
	}
	for _, b := range f.stopped {
		if b.Cluster == cluster || b.Cluster == "" {
			absent = append(absent, b.Name+" is down")
		}
	}
	slices.Sort(absent)
	return slices.Compact(absent)
}

// absenceAdvice follows the result of absentMasters.
const absenceAdvice = "Start them, or run namesrv broker forget for those that are gone for good"

// queuesInOrder returns a broker's queue count in an order configuration, such as "broker-a:4;broker-b:4".
func queuesInOrder(order, broker string) (count string, isListed bool) {
	for _, e := range protocol.ParseOrder(order) {
		if e.Broker == broker {
			return strconv.Itoa(e.Queues), true
		}
	}
	return "", false
}
