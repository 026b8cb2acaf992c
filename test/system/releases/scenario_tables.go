package main

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"sync"

	"namesrv/internal/testutil/rocketmq"
)

// keys writes KV entries. A peer logs simultaneous writes as a batch.
func (s *scenario) keys() {
	s.must(ownHost, rocketmq.PutKV(s.round, "changed", "old"))
	s.must(otherHost, rocketmq.PutKV(s.round, "changed", "new ü\n"))
	s.must(ownHost, rocketmq.PutKV(s.round, "deleted", "old"))
	s.must(ownHost, rocketmq.DeleteKV(s.round, "deleted"))
	s.err = cmp.Or(s.err, errors.Join(s.putTogether("batch-", "value")...))
}

// putTogether writes several keys at the same time, and returns the result of each write.
func (s *scenario) putTogether(prefix, value string) []error {
	errs := make([]error, 12)
	var writers sync.WaitGroup
	for i := range errs {
		writers.Go(func() {
			errs[i] = rocketmq.ErrorOf(untilDecided(s.ctx, func() (*rocketmq.Frame, error) {
				return rocketmq.Query(s.ctx, s.node.Client, rocketmq.PutKV(s.round, prefix+strconv.Itoa(i), value))
			}))
		})
	}
	writers.Wait()
	return errs
}

// brokers registers and removes brokers that always use the same host.
func (s *scenario) brokers() {
	master, slave := s.broker("plain", ownHost), s.broker("plain", otherHost)
	slave.ID = 1
	s.register(ownHost, master, "a", "b", "deleted")
	s.register(otherHost, slave, "a", "b")
	master.Queues = 4
	s.register(ownHost, master, "a", "b")
	s.admin(http.MethodDelete, "/v1/topics/"+topicOf(master, "deleted"), "")
	s.set("orderMessageEnable=true")
	s.must(ownHost, rocketmq.PutKV("ORDER_TOPIC_CONFIG", topicOf(master, "a"), master.Broker+":4"))

	mapped := s.broker("static", ownHost)
	for _, epoch := range []int{1, 3, 2} {
		mapped.Static = static(mapped, "a", epoch)
		s.register(ownHost, mapped, "a", "b")
	}

	evicted := s.broker("evicted", ownHost)
	s.register(ownHost, evicted, "a", "b")
	s.admin(http.MethodDelete, "/v1/brokers/"+evicted.Addr, "")
}

// permissions stops and allows writes to brokers.
func (s *scenario) permissions() {
	for _, verbs := range [][]string{{"wipe-write"}, {"wipe-write", "add-write"}, {"drain"}, {"drain", "undrain"}} {
		b := s.broker(verbs[len(verbs)-1], ownHost)
		s.register(ownHost, b, "a", "b")
		for _, verb := range verbs {
			s.admin(http.MethodPost, "/v1/brokers/"+b.Broker+"/"+verb, "")
		}
	}
}

// lostTopics restarts brokers without their topics. A topic that another host has added does not count as lost.
func (s *scenario) lostTopics() {
	lost, forgotten := s.broker("lost", ownHost), s.broker("forgotten", ownHost)
	for _, b := range []*rocketmq.Registration{lost, forgotten} {
		s.register(ownHost, b, "a", "b", "c", "d", "e", "f")
		s.try(otherHost, withTopics(b, "a", "foreign"))
		s.must(ownHost, b.Unregister())
		b.Counter = 0
		s.register(ownHost, b, "a", "b")
	}
	s.admin(http.MethodPost, "/v1/brokers/"+forgotten.Broker+"/forget-topics", "")
}

// deletedTopics repeats registrations that lack a topic of the broker and a topic of another host.
func (s *scenario) deletedTopics() {
	s.set("deleteTopicWithBrokerRegistration=true")
	done, waiting := s.broker("shrunk", ownHost), s.broker("shrinking", ownHost)
	for _, b := range []*rocketmq.Registration{done, waiting} {
		s.register(ownHost, b, "a", "b", "deleted")
		s.try(otherHost, withTopics(b, "a", "foreign"))
		s.register(ownHost, b, "a", "b")
	}
	s.must(ownHost, done.Frame())
	s.set("deleteTopicWithBrokerRegistration=false")
}

// droppedTopics gives a group a topic before its master first registers, so that the peer's inventory finds it missing.
func (s *scenario) droppedTopics() {
	master, slave := s.broker("dropping", ownHost), s.broker("dropping", ownHost)
	slave.ID = 1
	s.register(ownHost, slave, "a", "b")
	missing := topicOf(master, "missing")
	s.must(ownHost, rocketmq.RegisterTopic(missing, master.Broker, 2))
	master.Topics = []string{topicOf(master, "a"), topicOf(master, "b"), rocketmq.BuiltInTopic}
	s.must(ownHost, master.Frame())
	s.must(ownHost, master.Frame())
	s.await(func() error {
		if route := s.must(ownHost, rocketmq.RouteOf(missing)); !bytes.Contains(route.Body, []byte(`"perm":4`)) {
			return fmt.Errorf("%s is still writable: %s", missing, route.Body)
		}
		return nil
	})
	slave.Topics, slave.Counter = master.Topics, slave.Counter+1
	s.repeatUntilDropped(slave.Frame(), missing)
}

// actingMasterTopics deletes a topic on a slave that acts as the master.
func (s *scenario) actingMasterTopics() {
	s.set("deleteTopicWithBrokerRegistration=true")
	b := s.broker("acting", ownHost)
	b.ID = 1
	table := func(topics ...string) *rocketmq.Frame {
		b.Topics, b.Counter = append(topics, rocketmq.BuiltInTopic), b.Counter+1
		f := b.Frame()
		f.Fields["enableActingMaster"] = "true"
		return f
	}
	kept, deleted := topicOf(b, "a"), topicOf(b, "deleted")
	s.must(ownHost, table(kept, deleted))
	s.must(ownHost, rocketmq.RouteOf(deleted))
	s.repeatUntilDropped(table(kept), deleted)
	s.set("deleteTopicWithBrokerRegistration=false")
}

// promotedSlave makes a slave the master before it has copied a topic.
func (s *scenario) promotedSlave() {
	master, slave := s.broker("promoted", ownHost), s.broker("promoted", ownHost)
	slave.ID = 1
	s.register(ownHost, master, "a", "b", "uncopied")
	s.register(ownHost, slave, "a", "b")
	slave.ID = 0
	s.register(ownHost, slave, "a", "b")
	s.await(func() error {
		events := s.admin("GET", "/v1/events?broker="+slave.Broker, "")
		if !bytes.Contains(events, []byte("lacks 1 topic")) {
			return cmp.Or(s.err, fmt.Errorf("the missing topic has not been recorded: %s", events))
		}
		return nil
	})
}

// repeatUntilDropped sends a registration until a topic has no route.
func (s *scenario) repeatUntilDropped(registration *rocketmq.Frame, topic string) {
	s.await(func() error {
		s.must(ownHost, registration)
		if route := s.try(ownHost, rocketmq.RouteOf(topic)); route.Code != rocketmq.TopicNotExist {
			return cmp.Or(s.err, fmt.Errorf("%s still has a route: %s", topic, route.Body))
		}
		return nil
	})
}
