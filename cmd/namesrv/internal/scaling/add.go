package scaling

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/internal/provision"
)

// AddOptions describes a new broker.
type AddOptions struct {
	Broker, Like string
	IsDryRun     bool
}

// Addition is the result of [Config.Prepare].
type Addition struct {
	Broker string `json:"broker"`
	Like   string `json:"like"`

	// What the broker lacked when the command started.
	Topics  int `json:"topics"`
	Groups  int `json:"groups"`
	Offsets int `json:"offsets"`

	Skipped      []string `json:"skipped_topics"`
	Ordered      []string `json:"ordered_topics"`      // their keys move when the drain ends
	Broadcasting []string `json:"broadcasting_groups"` // offsets on the broker do not protect them
	Warnings     []string `json:"warnings"`            // other reasons to ask before the drain ends

	Settings []SettingDifference `json:"differing_settings"` // a warning names them too

	WasServing bool `json:"was_serving"` // an earlier run has finished the job

	adder *adder
}

type adder struct {
	*Config
	AddOptions
	template *provision.Template
	warnings []string
}

// target is the new broker group at one time.
type target struct {
	fleet   fleet
	listed  api.Broker // its master
	master  *provision.Broker
	have    provision.Metadata
	changes provision.Changes

	settings []SettingDifference // none of which is known to break clients
}

// Prepare drains a new broker, and gives it the topics, groups and offsets of another. Unless it returns an error, it has
// verified that the master has saved them, and that all slaves have them. [Addition.Finish] ends the drain.
func (c *Config) Prepare(ctx context.Context, options AddOptions) (Addition, error) {
	a := &adder{Config: c, AddOptions: options}
	now, err := a.inspect(ctx)
	if err != nil {
		return Addition{}, err
	}
	if err := a.checkConflicts(now); err != nil {
		return Addition{}, err
	}
	if !now.listed.Drained && len(now.have.Names(now.fleet.isUserTopic)) > 0 {
		return a.checkServing(now)
	}
	first := now.changes
	if len(now.settings) > 0 {
		a.printDifferences(a.Like, now.settings)
	}
	if a.warnings = a.findRisks(now); a.IsDryRun {
		return a.describe(now, first), nil
	}
	a.Logf("draining %s", a.Broker)
	err = a.Change(func(ctx context.Context, peer *client.Client) error {
		_, err := peer.Drain(ctx, a.Broker)
		return err
	})
	if err != nil {
		return Addition{}, err
	}
	if now, err = a.fill(ctx, now); err != nil {
		return Addition{}, notReady(err)
	}
	return a.describe(now, first), nil
}

// Finish ends the drain of a prepared broker. It verifies the broker again, because the operator may have taken long to
// confirm, during which a group can have run for the first time.
func (added Addition) Finish(ctx context.Context) error {
	a := added.adder
	now, err := a.verify(ctx)
	if err == nil && len(now.changes.Missing()) > 0 {
		_, err = a.fill(ctx, now)
	}
	if err != nil {
		return notReady(err)
	}
	if !slices.Equal(a.template.BroadcastingGroups(), added.Broadcasting) {
		return notReady(errors.New("the list of broadcasting groups has changed"))
	}
	a.Logf("ending the drain")
	return a.Change(func(ctx context.Context, peer *client.Client) error { return peer.Undrain(ctx, a.Broker) })
}

func notReady(cause error) error {
	return fmt.Errorf("the new broker is not ready, so repeat this command instead of undraining it: %w", cause)
}

// inspect reads the new broker and all readers of its topics. The first call also reads the template, so that topics
// that are created meanwhile cannot keep the command from finishing.
func (a *adder) inspect(ctx context.Context) (now target, err error) {
	if now.fleet, err = a.readFleet(); err != nil {
		return now, err
	}
	if now.listed, err = now.fleet.master(a.Broker); err != nil {
		return now, err
	}
	like, err := now.fleet.master(a.Like)
	if err != nil {
		return now, err
	}
	if like.Cluster != now.listed.Cluster {
		return now, fmt.Errorf("%s is in cluster %s, but %s is in %s: correct its brokerClusterName",
			a.Broker, now.listed.Cluster, a.Like, like.Cluster)
	}
	if now.master, err = a.connect(ctx, a.Broker, now.listed.Address); err != nil {
		return now, err
	}
	others, err := a.otherMasters(ctx, now.fleet, now.listed)
	if err != nil {
		return now, err
	}
	source := others[slices.IndexFunc(others, func(b *provision.Broker) bool { return b.Name == a.Like })]
	if now.settings, err = a.checkMembers(ctx, now.fleet, source); err != nil {
		return now, err
	}
	if a.template == nil {
		if a.template, err = provision.ReadTemplate(ctx, source, now.fleet.isUserTopic); err != nil {
			return now, err
		}
	}
	for _, master := range others {
		if err := a.template.AddReaders(ctx, master); err != nil {
			return now, err
		}
	}
	now.have, now.changes, err = a.template.Compare(ctx, a, now.master)
	return now, err
}

// checkServing handles a broker that producers already use, which is not an error if it has everything.
func (a *adder) checkServing(now target) (Addition, error) {
	if missing := now.changes.Missing(); len(missing) > 0 {
		return Addition{}, fmt.Errorf("%s already serves producers, but differs from %s in %s. Drain it first",
			a.Broker, a.Like, provision.ListNames(missing))
	}
	return Addition{Broker: a.Broker, Like: a.Like, WasServing: true, Skipped: a.template.Skipped}, nil
}

func (a *adder) checkConflicts(now target) error {
	if len(now.changes.Conflicts) == 0 {
		return nil
	}
	return fmt.Errorf("%s has other settings than %s for %s. Update or delete them with mqadmin",
		a.Broker, a.Like, provision.ListNames(now.changes.Conflicts))
}

// describe takes the ordered topics from the brokers, because the peers may not have received the new ones yet.
func (a *adder) describe(now target, lacked provision.Changes) Addition {
	all := provision.TopicTable{Topics: maps.Clone(a.template.Topics)}
	maps.Copy(all.Topics, now.have.Topics)
	isKeyed := func(t provision.Topic) bool {
		_, isConfigured := now.fleet.orders[t.Name]
		return now.fleet.isUserTopic(t) && (isConfigured || t.IsOrdered || t.HasType("FIFO"))
	}
	return Addition{
		Broker: a.Broker, Like: a.Like,
		Topics: len(lacked.Topics), Groups: len(lacked.Groups), Offsets: lacked.CountOffsets(),
		Skipped: a.template.Skipped, Ordered: all.Names(isKeyed), Broadcasting: a.template.BroadcastingGroups(),
		Warnings: a.warnings, Settings: now.settings, adder: a,
	}
}
