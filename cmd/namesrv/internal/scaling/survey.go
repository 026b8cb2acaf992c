package scaling

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/cmd/namesrv/internal/cliutil"
)

// hiddenStores are the settings that keep messages where no request can count them.
var hiddenStores = []string{"timerRocksDBEnable", "transRocksDBEnable", "popConsumerKVServiceEnable", "enableLmq"}

// survey is one pass over a broker's store.
type survey struct {
	*Config
	broker  *broker
	fleet   fleet
	topics  topicTable
	offsets offsetTable
	status  map[string]string
	readers map[subscription]bool // the user's groups on all masters

	mu    sync.Mutex // guards the field below
	found []Leftover
}

// startSurvey reads everything that a pass needs besides the queues, and refuses a broker that it cannot check.
func (c *Config) startSurvey(ctx context.Context, name string) (s *survey, listed api.Broker, err error) {
	s = &survey{Config: c, readers: make(map[subscription]bool)}
	if s.fleet, err = c.readFleet(); err != nil {
		return nil, listed, err
	}
	if listed, err = s.fleet.master(name); err != nil {
		return nil, listed, err
	}
	if s.broker, err = c.connect(ctx, name, listed.Address); err != nil {
		return nil, listed, err
	}
	if s.status, err = s.broker.status(ctx); err != nil {
		return nil, listed, err
	}
	if s.topics, err = s.broker.topics(ctx); err != nil {
		return nil, listed, err
	}
	if s.offsets, err = s.broker.offsets(ctx); err != nil {
		return nil, listed, err
	}
	s.addReaders(s.offsets)
	if err := s.checkSupported(); err != nil {
		return nil, listed, err
	}
	return s, listed, s.readOtherMasters(ctx, listed)
}

func (s *survey) addReaders(offsets offsetTable) {
	for r := range offsets {
		if r.isOfUser() {
			s.readers[r] = true
		}
	}
}

func (s *survey) checkSupported() error {
	const advice = "See docs/reference/scaling.md#retire-a-broker-by-hand"
	if at := slices.IndexFunc(hiddenStores, s.broker.isEnabled); at >= 0 {
		return fmt.Errorf("%s has %s=true, so some of its messages cannot be counted. %s",
			s.broker.Name, hiddenStores[at], advice)
	}
	if names := s.topics.names(func(t topic) bool { return s.topics.isStatic(t) || isLite(t) }); len(names) > 0 {
		return fmt.Errorf("%s has static or lite topics, whose messages cannot be counted: %s. %s",
			s.broker.Name, listNames(names), advice)
	}
	return nil
}

// readOtherMasters adds the groups that have offsets only on other brokers, and checks that those have all topics.
func (s *survey) readOtherMasters(ctx context.Context, listed api.Broker) error {
	unwritable, err := s.checkOthers(listed)
	if err != nil {
		return err
	}
	masters, err := s.otherMasters(ctx, s.fleet, listed)
	if err != nil {
		return err
	}
	elsewhere := make(map[string]topic)
	for _, master := range masters {
		offsets, err := master.offsets(ctx)
		if err != nil {
			return err
		}
		table, err := master.topics(ctx)
		if err != nil {
			return err
		}
		s.addReaders(offsets)
		maps.Copy(elsewhere, table.Topics)
	}
	dependent := s.topics.names(func(t topic) bool {
		_, isElsewhere := elsewhere[t.Name]
		_, isUnwritable := slices.BinarySearch(unwritable, t.Name)
		return s.fleet.isUserTopic(t) && (isUnwritable || !isElsewhere)
	})
	if len(dependent) > 0 {
		return fmt.Errorf("%s is the only usable broker of %s in cluster %s: %s. Add another broker first, or delete them",
			listed.Name, cliutil.Quantity(len(dependent), "topic", "topics"), listed.Cluster, listNames(dependent))
	}
	return nil
}

// checkOthers returns an error if a master is missing, because it may have the only offsets of a group. Otherwise, it
// returns the sorted topics for which no other broker accepts messages.
func (s *survey) checkOthers(listed api.Broker) (unwritable []string, err error) {
	for _, b := range s.fleet.brokers {
		if _, err := s.fleet.master(b.Name); err != nil && b.Cluster == listed.Cluster {
			return nil, err
		}
	}
	err = s.Query(func(ctx context.Context, peer *client.Client) error {
		problems, err := peer.Findings(ctx)
		if err != nil {
			return err
		}
		for _, f := range problems {
			if f.Rule == "broker-died" {
				return fmt.Errorf("cannot check the consumer groups of all brokers: %s; see: namesrv doctor", f.Title)
			}
		}
		effect, err := peer.DrainEffect(ctx, listed.Name)
		unwritable = effect.Unwritable
		return err
	})
	return unwritable, err
}
