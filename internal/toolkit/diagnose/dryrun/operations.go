package dryrun

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"namesrv/admin/api"
	"namesrv/fsm"
	"namesrv/internal/util/input"
	"namesrv/remoting/protocol"
)

// apply returns the tables after an operation, and the topics that it can affect.
func apply(state *fsm.State, op api.Operation) (after *fsm.State, topics []string, err error) {
	var command fsm.Proposal
	switch op.Action {
	case api.ActionDrain:
		command, topics = drainCommand(op.Name), topicsUsing(state, op.Name)
	case api.ActionUndrain:
		command, topics = undrainCommand(op.Name), topicsUsing(state, op.Name)
	case api.ActionWipeWrite:
		if state.BrokerGroup(op.Name) == nil {
			return nil, nil, notFound("no broker %q", op.Name)
		}
		command, topics = fsm.WipeWrite(op.Name), topicsUsing(state, op.Name)
	case api.ActionAddWrite:
		command, topics = fsm.AddWrite(op.Name), topicsUsing(state, op.Name)
	case api.ActionForgetTopics:
		command, topics = fsm.ForgetLost(op.Name), topicsUsing(state, op.Name)
	case api.ActionEvict:
		return evict(state, op.Name, op.Value)
	case api.ActionRestoreTopics:
		return restoreTopics(state, op.Name, op.Value)
	case api.ActionDeleteTopic:
		return deleteTopic(state, op.Name, op.Value)
	case api.ActionSetOrder:
		command, topics = fsm.PutKV(fsm.OrderNamespace, op.Name, op.Value), []string{op.Name}
		if op.Value == "" {
			command = fsm.DeleteKV(fsm.OrderNamespace, op.Name)
		}
	case api.ActionEnableOrder:
		isEnabled, err := strconv.ParseBool(strings.ToLower(input.Trim(op.Value)))
		if err != nil {
			return nil, nil, badRequest(err)
		}
		command = fsm.ChangeSettings(map[string]string{"orderMessageEnable": strconv.FormatBool(isEnabled)})
		topics = ordersContaining(state, "")
	default:
		return nil, nil, badRequest(fmt.Errorf("unknown action %q", op.Action))
	}
	after, err = state.After(command)
	return after, topics, badRequest(err)
}

func drainCommand(broker string) fsm.Proposal {
	return fsm.PutKV(fsm.DrainNamespace, broker, "drained")
}

func undrainCommand(broker string) fsm.Proposal { return fsm.DeleteKV(fsm.DrainNamespace, broker) }

func evict(state *fsm.State, addr, broker string) (after *fsm.State, topics []string, err error) {
	var removals []fsm.Removal
	for key, l := range state.RegisteredAt(addr, broker) {
		removals = append(removals, fsm.Removal{Key: key, LogIndex: l.LogIndex})
		topics = append(topics, topicsUsing(state, l.Broker)...)
	}
	if len(removals) == 0 && len(state.DeadAt(addr, broker)) == 0 {
		return nil, nil, notFound("no broker is registered with the address %q", addr)
	}
	after, err = state.After(fsm.RemoveBrokers(removals))
	return after, topics, badRequest(err)
}

// deleteTopic reports no topic if nothing is left of it: that is the purpose of the command, not a side effect.
func deleteTopic(state *fsm.State, topic, cluster string) (after *fsm.State, topics []string, err error) {
	if after, err = state.After(fsm.DeleteTopic(topic, cluster)); err == nil && after.Topic(topic) != nil {
		topics = []string{topic}
	}
	return after, topics, badRequest(err)
}

// restoreTopics applies the registration that a master sends once it has its lost topics again.
func restoreTopics(state *fsm.State, broker, permText string) (after *fsm.State, topics []string, err error) {
	perm, err := strconv.ParseInt(cmp.Or(permText, "0"), 10, 32)
	if err != nil {
		return nil, nil, badRequest(err)
	}
	g := state.BrokerGroup(broker)
	if g == nil {
		return state, nil, nil
	}
	addr, hasMaster := g.Addr(0)
	if !hasMaster {
		return state, nil, nil
	}
	master := state.RegisteredIn(g, addr)
	r := &fsm.Registration{Cluster: master.Cluster, Broker: broker, Addr: addr, DataVersion: master.DataVersion, HasTable: true}
	r.DataVersion.Counter++
	for _, t := range state.Lost(broker) {
		topics = append(topics, t.Name)
		r.Topics = append(r.Topics, protocol.TopicConfig{Name: t.Name, Traits: t.Traits,
			ReadQueueNums: t.Declared.Read, WriteQueueNums: t.Declared.Write, Perm: cmp.Or(int32(perm), t.Declared.Perm)})
	}
	after, _ = state.Register(r, master.LogIndex)
	return after, topics, nil
}

// topicsUsing returns at least the topics whose routes name a broker group.
func topicsUsing(state *fsm.State, broker string) []string {
	return slices.AppendSeq(ordersContaining(state, broker), state.TopicNamesAt(broker).All())
}

// ordersContaining returns the topics whose order configuration contains a text.
func ordersContaining(state *fsm.State, text string) (topics []string) {
	if orders := state.Namespace(fsm.OrderNamespace); orders != nil {
		for topic, conf := range orders.All() {
			if strings.Contains(conf, text) {
				topics = append(topics, topic)
			}
		}
	}
	return topics
}

// badRequest returns nil for nil.
func badRequest(err error) error {
	if err == nil {
		return nil
	}
	return &api.Error{Kind: api.KindBadRequest, Message: err.Error()}
}

func notFound(format, name string) error {
	return &api.Error{Kind: api.KindNotFound, Message: fmt.Sprintf(format, name)}
}
