package main

import (
	"net/http"

	"namesrv/internal/testutil/rocketmq"
)

// foreignRegistrations registers brokers again from another host, with a new timeout, topic and static mapping.
func (s *scenario) foreignRegistrations() {
	again := func(name, addrHost, first, second string) *rocketmq.Registration {
		b := s.broker(name, addrHost)
		s.register(first, b, "a", "b")
		b.TimeoutMS, b.Static = 300_000, static(b, "a", 1)
		s.try(second, withTopics(b, "a", "added"))
		return b
	}
	again("foreign", natHost, ownHost, otherHost)
	again("at-address", ownHost, otherHost, ownHost)      // the second host is the one in the address
	again("at-name", "localhost", otherHost, "127.0.0.1") // the name in the address stands for the second host

	adopted := again("adopted", natHost, ownHost, otherHost)
	adopted.Static = nil
	s.register(ownHost, adopted, "a", "b", "added")
}

// replacedHosts lets other hosts take over broker groups.
func (s *scenario) replacedHosts() {
	moved := s.broker("moved", ownHost)
	moved.Static = static(moved, "kept", 1)
	s.register(ownHost, moved, "kept", "dropped")
	moved.Addr, moved.Static = s.addr(otherHost), nil
	s.try(otherHost, withTopics(moved, "kept", "added"))

	// One topic is too few to replace the host. The new master then cannot change the older topics.
	half := s.broker("half-moved", ownHost)
	s.register(ownHost, half, "a", "b")
	half.Addr, half.Static = s.addr(otherHost), static(half, "added", 1)
	s.try(otherHost, withTopics(half, "added"))
	s.try(otherHost, rocketmq.RegisterTopic(topicOf(half, "a"), half.Broker, 3))

	// A broker regains its address with the same data version, and gets the write permission back.
	for name, topics := range map[string]int{"regained-one": 1, "regained-all": 2} {
		b := s.broker(name, ownHost)
		s.register(otherHost, b, "a", "b")
		s.admin(http.MethodPost, "/v1/brokers/"+b.Broker+"/wipe-write", "")
		b.Topics = b.Topics[:topics]
		s.try(ownHost, b.Frame())
	}
}

// singleTopics sends request 217 from the host of a broker and from another one, for known and new topics.
func (s *scenario) singleTopics() {
	b := s.broker("single", natHost)
	s.register(ownHost, b, "own", "other")
	s.must(ownHost, rocketmq.RegisterTopic(topicOf(b, "own"), b.Broker, 2))
	s.must(ownHost, rocketmq.RegisterTopic(topicOf(b, "own-new"), b.Broker, 3))
	s.try(otherHost, rocketmq.RegisterTopic(topicOf(b, "other"), b.Broker, 4))
	s.try(otherHost, rocketmq.RegisterTopic(topicOf(b, "other-new"), b.Broker, 5))
	s.try(otherHost, rocketmq.RegisterTopic(topicOf(b, "other-new"), b.Broker, 6))
}
