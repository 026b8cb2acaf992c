package main

import (
	"net/http"
	"strings"
)

// messageTypes are values of the topic attribute message.type.
var messageTypes = []string{"NORMAL", "FIFO", "DELAY", "TRANSACTION"}

// typeInName returns the message type with which a topic's name ends, or "".
func typeInName(topic string) string {
	for _, name := range messageTypes {
		if strings.HasSuffix(topic, name) {
			return name
		}
	}
	return ""
}

// typedTopics registers, changes and loses topics with message types.
func (s *scenario) typedTopics() {
	typed, lost := s.broker("typed", ownHost), s.broker("typed-lost", ownHost)
	s.register(ownHost, typed, messageTypes...)
	s.admin(http.MethodPost, "/v1/brokers/"+typed.Broker+"/wipe-write", "")
	typed.Type = typeInName
	s.must(ownHost, typed.Frame()) // the data version is unchanged, so the topics stay read-only

	lost.Type, lost.Compressed = typeInName, true
	s.register(ownHost, lost, messageTypes...)
	s.must(ownHost, lost.Unregister())
	lost.Counter = 0
	s.register(ownHost, lost, "a", "b")
}
