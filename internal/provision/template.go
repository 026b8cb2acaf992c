package scaling

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"namesrv/remoting/protocol"
)

// proxyTopic is a system topic that proxies create only when they start, so a later broker does not get it otherwise.
const proxyTopic = "DefaultHeartBeatSyncerTopic"

// template is what a new broker must have before producers use it.
type template struct {
	source metadata

	topics  map[string]topic
	groups  map[string]group
	readers map[subscription]bool // those that commit their offsets to the brokers
	skipped []string              // static topics and light message queues

	recordsBroadcasts bool
	broadcasting      map[string]bool // groups that are known to broadcast
	committing        map[string]bool // groups that have committed an offset
}

func readTemplate(ctx context.Context, b *broker, f fleet) (*template, error) {
	source, err := b.metadata(ctx)
	if err != nil {
		return nil, err
	}
	if lite := source.names(isLite); len(lite) > 0 {
		return nil, fmt.Errorf("%s has lite topics, whose consumers this command cannot protect: %s",
			b.Name, listNames(lite))
	}
	isSkipped := func(t topic) bool { return source.isStatic(t) || protocol.IsUnlistedTopic(t.Name) }
	t := &template{
		source: source, topics: maps.Clone(source.Topics), groups: maps.Clone(source.Groups),
		skipped: source.names(isSkipped), recordsBroadcasts: b.isEnabled("enableBroadcastOffsetStore"),
		readers: make(map[subscription]bool), broadcasting: make(map[string]bool), committing: make(map[string]bool),
	}
	maps.DeleteFunc(t.topics, func(_ string, t topic) bool { return isSkipped(t) || !f.isUserTopic(t) })
	maps.DeleteFunc(t.groups, func(name string, _ group) bool { return !isUserGroup(name) })
	if len(t.topics) == 0 {
		return nil, fmt.Errorf("%s has no topics to copy", b.Name)
	}
	if proxy, found := source.Topics[proxyTopic]; found {
		t.topics[proxyTopic] = proxy
	}
	return t, nil
}

// addReaders adds the groups that have offsets for the template's topics on a master.
func (t *template) addReaders(ctx context.Context, master *broker) error {
	offsets, err := master.offsets(ctx)
	if err != nil {
		return err
	}
	var there groupTable // read only if needed
	for s := range offsets {
		if !s.isBroadcasting() {
			t.committing[s.group] = true
		}
		if _, isCopied := t.topics[s.topic]; !isCopied || s.topic == proxyTopic || !s.isOfUser() {
			continue
		}
		name := s.groupName()
		if t.groups[name] == nil && there.Groups == nil {
			if there, err = master.groups(ctx); err != nil {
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

// broadcastingGroups returns the groups that may keep their offsets in the consumers. If the broker does not record
// them, that can be any group without offsets.
func (t *template) broadcastingGroups() []string {
	var names []string
	for name := range t.groups {
		isSuspected := !t.recordsBroadcasts && !t.committing[name] && !strings.HasSuffix(name, proxyTopic)
		if t.broadcasting[name] || isSuspected {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}
