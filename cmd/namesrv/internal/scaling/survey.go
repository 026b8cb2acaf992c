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
	"namesrv/internal/provision"
)

// uncountable are the settings with which no request can count some messages. A recall lowers the count of timer messages
// even if it matches none.
var uncountable = []string{
	"timerRocksDBEnable", "transRocksDBEnable", "popConsumerKVServiceEnable", "enableLmq", "recallMessageEnable",
}

// survey is one pass over a broker's store.
type survey struct {
	*Config
	broker  *provision.Broker
	fleet   fleet
	topics  provision.TopicTable
	offsets provision.OffsetTable
	status  map[string]string
	readers map[provision.Subscription]bool // the user's groups on all masters

	mu    sync.Mutex // guards the field below
	found []Leftover
}

// startSurvey reads everything that a pass needs besides the queues, and refuses a broker that it cannot check.
func (c *Config) startSurvey(ctx context.Context, name string) (s *survey, listed api.Broker, err error) {
	s = &survey{Config: c, readers: make(map[provision.Subscription]bool)}
	if s.fleet, err = c.readFleet(); err != nil {
		return nil, listed, err
	}
	if listed, err = s.fleet.master(name); err != nil {
		return nil, listed, err
	}
	if s.broker, err = c.connect(ctx, name, listed.Address); err != nil {
		return nil, listed, err
	}
	if s.status, err = s.broker.Status(ctx); err != nil {
		return nil, listed, err
	}
	if s.topics, err = s.broker.Topics(ctx); err != nil {
		return nil, listed, err
	}
	if s.offsets, err = s.broker.Offsets(ctx); err != nil {
		return nil, listed, err
	}
	s.addReaders(s.offsets)
	if err := s.checkSupported(); err != nil {
		return nil, listed, err
	}
	return s, listed, s.readOtherMasters(ctx, listed)
}

func (s *survey) addReaders(offsets provision.OffsetTable) {
	for r := range offsets {
		if r.IsOfUser() {
			s.readers[r] = true
		}
	}
}

func (s *survey) checkSupported() error {
	const advice = "See docs/reference/scaling.md#retire-a-broker-by-hand"
	if at := slices.IndexFunc(uncountable, s.broker.IsEnabled); at >= 0 {
		return fmt.Errorf("%s has %s=true, so some of its messages cannot be counted. %s",
			s.broker.Name, uncountable[at], advice)
	}
	if names := s.topics.Names(func(t provision.Topic) bool { return s.topics.IsStatic(t) || provision.IsLite(t) }); len(names) > 0 {
		return fmt.Errorf("%s has static or lite topics, whose messages cannot be counted: %s. %s",
			s.broker.Name, provision.ListNames(names), advice)
	}
	return nil
}

// readOtherMasters adds the groups that have offsets only on other brokers, and checks that those brokers have all topics
// and groups.
func (s *survey) readOtherMasters(ctx context.Context, listed api.Broker) error {
	if absent := s.fleet.absentMasters(listed.Cluster); len(absent) > 0 {
		return fmt.Errorf("cannot check the consumer groups of all brokers: %s. %s", provision.ListNames(absent), absenceAdvice)
	}
	masters, err := s.otherMasters(ctx, s.fleet, listed)
	if err != nil {
		return err
	}
	readable, tuned := make(map[string]bool), make(map[string]bool)
	for _, master := range masters {
		there, err := master.Metadata(ctx)
		if err != nil {
			return err
		}
		s.addReaders(there.Offsets)
		for name := range there.Groups {
			tuned[name] = tuned[name] || hasOwnSettings(there.Groups, name)
		}
		for name, t := range there.Topics {
			isReadableHere := s.topics.Topics[name].Perm&provision.PermRead != 0
			readable[name] = readable[name] || t.Perm&provision.PermRead != 0 || !isReadableHere
		}
	}
	if err := s.checkTopicsElsewhere(listed, readable); err != nil {
		return err
	}
	return s.checkGroupsElsewhere(ctx, tuned)
}

func (s *survey) checkTopicsElsewhere(listed api.Broker, readable map[string]bool) error {
	var effect api.DrainEffect
	err := s.Query(func(ctx context.Context, peer *client.Client) (err error) {
		effect, err = peer.DrainEffect(ctx, listed.Name)
		return err
	})
	if err != nil {
		return err
	}
	dependent := s.topics.Names(func(t provision.Topic) bool {
		_, isUnwritable := slices.BinarySearch(effect.Unwritable, t.Name)
		return s.fleet.isUserTopic(t) && (isUnwritable || !readable[t.Name])
	})
	if len(dependent) > 0 {
		return fmt.Errorf("%s is the only usable broker of %s in cluster %s: %s. Add another broker first, or delete them",
			listed.Name, cliutil.Quantity(len(dependent), "topic", "topics"), listed.Cluster, provision.ListNames(dependent))
	}
	return nil
}

// checkGroupsElsewhere returns an error if the settings of a group would be lost with the broker.
func (s *survey) checkGroupsElsewhere(ctx context.Context, isTunedElsewhere map[string]bool) error {
	here, err := s.broker.Groups(ctx)
	if err != nil {
		return err
	}
	var dependent []string
	for _, name := range slices.Sorted(maps.Keys(here.Groups)) {
		if provision.IsUserGroup(name) && hasOwnSettings(here.Groups, name) && !isTunedElsewhere[name] {
			dependent = append(dependent, name)
		}
	}
	if len(dependent) > 0 {
		return fmt.Errorf("only %s has the settings of these consumer groups: %s. "+
			"Copy them to the other brokers with mqadmin updateSubGroup, or delete them", s.broker.Name, provision.ListNames(dependent))
	}
	return nil
}

// hasOwnSettings reports whether a group differs from a built-in one, which has the broker's defaults.
func hasOwnSettings(groups map[string]provision.Group, name string) bool {
	return !groups[provision.ToolsGroup].HasSettingsOf(groups[name])
}
