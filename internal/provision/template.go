package provision

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"namesrv/remoting/protocol"
)

// ProxyTopic is a system topic that proxies create only when they start, so a later broker does not get it otherwise.
const ProxyTopic = "DefaultHeartBeatSyncerTopic"

// Template is what a new broker must have before producers use it.
type Template struct {
	source Metadata

	Topics  map[string]Topic
	groups  map[string]Group
	readers map[Subscription]bool // those that commit their offsets to the brokers
	Skipped []string              // static topics and light message queues

	recordsBroadcasts bool
	broadcasting      map[string]bool // groups that are known to broadcast
	committing        map[string]bool // groups that have committed an offset
}

// ReadTemplate reads the topics and groups of a broker that another one is to get.
func ReadTemplate(ctx context.Context, b *Broker, isUserTopic func(Topic) bool) (*Template, error) {
	source, err := b.Metadata(ctx)
	if err != nil {
		return nil, err
	}
	if lite := source.Names(IsLite); len(lite) > 0 {
		return nil, fmt.Errorf("%s has lite topics, whose consumers this command cannot protect: %s",
			b.Name, ListNames(lite))
	}
	isSkipped := func(t Topic) bool { return source.IsStatic(t) || protocol.IsUnlistedTopic(t.Name) }
	t := &Template{
		source: source, Topics: maps.Clone(source.Topics), groups: maps.Clone(source.Groups),
		Skipped: source.Names(isSkipped), recordsBroadcasts: b.IsEnabled("enableBroadcastOffsetStore"),
		readers: make(map[Subscription]bool), broadcasting: make(map[string]bool), committing: make(map[string]bool),
	}
	maps.DeleteFunc(t.Topics, func(_ string, t Topic) bool { return isSkipped(t) || !isUserTopic(t) })
	maps.DeleteFunc(t.groups, func(name string, _ Group) bool { return !IsUserGroup(name) })
	if len(t.Topics) == 0 {
		return nil, fmt.Errorf("%s has no topics to copy", b.Name)
	}
	if proxy, found := source.Topics[ProxyTopic]; found {
		t.Topics[ProxyTopic] = proxy
	}
	return t, nil
}

// AddReaders adds the groups that have offsets for the template's topics on a master.
func (t *Template) AddReaders(ctx context.Context, master *Broker) error {
	offsets, err := master.Offsets(ctx)
	if err != nil {
		return err
	}
	var there GroupTable // read only if needed
	for s := range offsets {
		if !s.isBroadcasting() {
			t.committing[s.Group] = true
		}
		if _, isCopied := t.Topics[s.Topic]; !isCopied || s.Topic == ProxyTopic || !s.IsOfUser() {
			continue
		}
		name := s.GroupName()
		if t.groups[name] == nil && there.Groups == nil {
			if there, err = master.Groups(ctx); err != nil {
				return err
			}
		}
		if t.groups[name] == nil && there.Groups[name] != nil {
			t.groups[name] = there.Groups[name]
		}
		switch {
		case t.groups[name] == nil: // a deleted group leaves its offsets behind
		case s.isBroadcasting():
			t.broadcasting[name] = true
		default:
			t.readers[s] = true
		}
	}
	return nil
}

// BroadcastingGroups returns the groups that may keep their offsets in the consumers. If the broker does not record
// them, that can be any group without offsets.
func (t *Template) BroadcastingGroups() []string {
	var names []string
	for name := range t.groups {
		isSuspected := !t.recordsBroadcasts && !t.committing[name] && !strings.HasSuffix(name, ProxyTopic)
		if t.broadcasting[name] || isSuspected {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}
