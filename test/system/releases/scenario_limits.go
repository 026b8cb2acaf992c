package main

import (
	"cmp"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"namesrv/internal/testutil/rocketmq"
)

// Values of the settings maxTopicsPerRegistration and maxTableBytes while the scenario reaches these limits.
const (
	maxTopics     = 1000
	maxTableBytes = 4 << 20
)

// topicLimits fills a broker with topics: up to the limit for other hosts, and then up to the limit for its own host.
func (s *scenario) topicLimits() {
	b := s.broker("limit", natHost)
	s.must(ownHost, withBulk(b, 1, maxTopics-2))
	s.try(otherHost, withTopics(b, "fits-1", "fits-2"))
	s.try(otherHost, withTopics(b, "fits-1", "over-foreign-limit"))
	s.try(ownHost, rocketmq.RegisterTopic(topicOf(b, "over-single-limit"), b.Broker, 1))
	s.try(ownHost, withBulk(b, maxTopics+1, 2*maxTopics))
	s.try(ownHost, withTopics(b, "fits-1", "over-own-limit"))
}

// fullTables fills the tables up to the reserve, and then sends changes that may use the reserve and changes that may not.
func (s *scenario) fullTables() {
	host := func(i int) string { return fmt.Sprintf("127.28.%d.%d", s.rounds, i) } // hosts without brokers from earlier rounds
	small, large, padded, mapped := s.broker("small", natHost), s.broker("large", natHost), s.broker("padded", natHost), s.broker("mapped", natHost)
	s.register(host(1), small, "a", "b")
	s.must(host(2), withBulk(large, 1, 210)) // slightly more than a hundredth of maxTableBytes
	s.register(host(3), padded, "a", "b")
	s.try(otherHost, withBulk(padded, 1, 210)) // these do not count for the host of the broker
	s.register(host(4), mapped, "a", "b")
	half := s.broker("half-full", natHost)
	s.register(host(5), half, "a", "b")
	half.Addr = s.addr(natHost)
	s.try(host(6), withTopics(half, "a"))
	swapped := s.broker("swapped", natHost)
	s.register(host(7), swapped, "a", "b", "c", "d", "e", "f")
	remapped := s.broker("remapped", natHost)
	remapped.Static = static(remapped, "a", 1)
	s.register(host(10), remapped, "a", "b")

	s.set("maxTableBytes=" + strconv.Itoa(maxTableBytes))
	fillers := s.fill()
	s.try(host(8), withBulk(s.broker("newcomer", natHost), 1, 150))
	s.try(host(1), withTopics(small, "a", "in-reserve"))
	s.try(host(2), withTopics(large, "large-host"))
	s.try(host(3), withTopics(padded, "a", "in-reserve"))
	s.try(otherHost, withTopics(small, "a", "foreign"))
	s.try(host(6), withTopics(half, "for-other-host"))
	s.try(host(1), rocketmq.RegisterTopic(topicOf(small, "single"), small.Broker, 1))
	mapped.Static = static(mapped, "a", 1)
	s.try(host(4), withTopics(mapped, "a", "b"))
	swapped.Addr, swapped.Static = s.addr(natHost), static(swapped, "a", 1) // frees more than the mapping needs
	s.try(host(9), withTopics(swapped, "a", "b"))
	remapped.Static = static(remapped, "a", 2) // needs no more than the old mapping
	s.try(host(10), withTopics(remapped, "a", "added"))
	padded.Cluster += "-renamed" // needs more memory, but adds no topic
	s.try(otherHost, withTopics(padded, "a", "b"))
	s.try(ownHost, rocketmq.PutKV(s.round, "refused", "value"))
	s.putTogether("refused-", "value")
	s.admin(http.MethodPost, "/v1/brokers/"+small.Broker+"/drain", "")

	for _, key := range fillers {
		s.must(ownHost, rocketmq.DeleteKV(s.round, key))
	}
	s.set("maxTableBytes=" + strconv.Itoa(256<<20))
}

// fill writes ever smaller KV values until the tables refuse even the smallest one. It returns the stored keys.
func (s *scenario) fill() (keys []string) {
	for size := 1 << 20; size > 0 && s.err == nil; {
		key := "filler-" + strconv.Itoa(len(keys))
		switch response := s.try(ownHost, rocketmq.PutKV(s.round, key, strings.Repeat("x", size))); {
		case response.Code == rocketmq.Success:
			keys = append(keys, key)
		case strings.Contains(response.Remark, "is full"):
			size /= 2
		default:
			s.err = cmp.Or(s.err, rocketmq.ErrorOf(response, nil))
		}
	}
	return keys
}
