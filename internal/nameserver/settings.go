package nameserver

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/fsm"
	"namesrv/fsm/history"
	"namesrv/internal/nameserver/reply"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/settings"
	"namesrv/internal/util/loglimit"
	"namesrv/internal/util/properties"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// Error texts of the Apache name server, for the remark of a response.
const (
	remarkBadProperties = "string2Properties error"
	remarkBlackList     = "Can not update config in black list."
)

// settingHandlers shows and changes the settings of this peer and of the whole cluster.
type settingHandlers struct {
	*store.Store
	audit   *auditLog
	log     hclog.Logger
	started time.Time
	atStart settings.Settings
	dynamic *dynamicSettings

	warnings loglimit.Limit
}

func newSettingHandlers(cfg Config, data *store.Store, audit *auditLog) *settingHandlers {
	return &settingHandlers{
		Store: data, audit: audit, log: cfg.Logger, started: time.Now(),
		atStart: cfg.Settings, dynamic: newDynamicSettings(cfg.Settings, cfg.SaveSettings),
	}
}

// IdleTimeout returns how long a new connection may be idle before the server closes it.
func (h *settingHandlers) IdleTimeout() time.Duration {
	return h.dynamic.get().Seconds(settings.MaxIdleSeconds)
}

// OwnSettings returns the settings of this peer, including the changes since its start.
func (h *settingHandlers) OwnSettings() settings.Settings { return h.dynamic.get() }

// getConfig answers GET_NAMESRV_CONFIG with the settings that this peer uses.
func (h *settingHandlers) getConfig(ctx context.Context, _ *remoting.Conn, _ *protocol.Command) *protocol.Command {
	v, err := h.Read(ctx, store.Routes)
	if err != nil {
		return store.ReadFailure(err)
	}
	return reply.WithBody(withOptions(h.dynamic.get(), v.Settings()).Render())
}

// updateConfig answers UPDATE_NAMESRV_CONFIG. It changes cluster-wide settings through the Raft log. All other settings
// change only at the peer that gets the request, because tools send the request to every peer. Values that cannot be
// parsed are ignored, as on the Apache name server. Values that would not work are refused.
func (h *settingHandlers) updateConfig(ctx context.Context, c *remoting.Conn, req *protocol.Command) *protocol.Command {
	if len(req.Body) == 0 {
		return reply.Success
	}
	changes, err := parseChanges(req.Body)
	if err != nil {
		h.audit.record("update config", c, err)
		if len(req.Body) > maxChanges {
			return reply.Failure(err.Error())
		}
		return reply.Failure(remarkBadProperties)
	}
	names := slices.Sorted(maps.Keys(changes))
	if fixed := append(h.dynamic.get().Forbidden(names), adminOnly(names)...); len(fixed) > 0 {
		h.audit.record("update config", c, fmt.Errorf("%w: %s", store.ErrRefused, remarkBlackList), "settings", listed(names), "forbidden", listed(fixed))
		return protocol.NewResponse(protocol.NoPermission, remarkBlackList)
	}
	// Tools would take it for a promise if notifyBrokerRoleChanged=false, for example, came back among the settings.
	maps.DeleteFunc(changes, func(name, _ string) bool { key, _ := settings.Lookup(name); return key.Foreign })
	err = h.UpdateConfig(ctx, changes)
	h.audit.record("update config", c, err, "settings", listed(names))
	return reply.ToChange(err)
}

// listed returns the names of settings for a log line. A client can send many long names.
func listed(names []string) (short []string) {
	const most, longest = 16, 64
	for _, name := range names[:min(len(names), most)] {
		short = append(short, history.Cut(name, longest))
	}
	return short
}

// adminOnly returns those of the given settings that can be changed only with "namesrv config set", or in the property
// file: the addresses of the client port, because clients might not find the server after its next start, and the
// settings that only this server has, such as files and limits.
func adminOnly(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		key, _ := settings.Lookup(name)
		isOurs := key.Extra && name != settings.ElectUncleanMaster // Apache's controller has this one
		return !isOurs && name != settings.BindAddress && name != settings.ListenPort
	})
}

// maxChanges is the maximum size of a request that changes settings, in bytes. All settings together take about 2 kB.
const maxChanges = 64 << 10

func parseChanges(text []byte) (map[string]string, error) {
	if len(text) > maxChanges {
		return nil, fmt.Errorf("settings are too large (%d bytes, limit %d): send them in several requests",
			len(text), maxChanges)
	}
	return properties.Parse(text)
}

// withOptions returns s with the current values of the cluster-wide settings, which are stored in the replicated
// tables.
func withOptions(s settings.Settings, options fsm.ClusterSettings) settings.Settings {
	over := make(map[string]string)
	for _, name := range fsm.SettingKeys() {
		over[name], _ = options.Get(name)
	}
	all, err := s.With(over)
	if err != nil {
		return s // the replicated tables accept some values that the property file does not, see settings.Key
	}
	return all
}

// UpdateConfig changes all given settings or, after an error, none. There is one exception: after
// cluster.ErrUnknownOutcome, the settings of the whole cluster may have changed, but not those of this peer. Unknown
// names are ignored, as on the Apache name server.
func (h *settingHandlers) UpdateConfig(ctx context.Context, changes map[string]string) error {
	changes = maps.Clone(changes)
	maps.DeleteFunc(changes, func(name, _ string) bool { _, known := settings.Lookup(name); return !known })
	shared, _ := settings.Split(settings.Accepted(changes)) // values in the form that Options.Get returns
	for _, problem := range settings.Unreadable(changes) {
		if name, _, _ := strings.Cut(problem, ":"); h.warnings.Allow(name) {
			h.log.Warn("a new value has the wrong type: numeric settings keep their old value, "+
				"and boolean settings become false", "setting", history.Cut(problem, reply.MaxEcho))
		}
	}
	return h.dynamic.applyChanges(changes, func() error {
		err := h.replicateSettings(ctx, shared)
		if level, isSet := changes[settings.LogLevel]; isSet && err == nil {
			h.log.SetLevel(hclog.LevelFromString(level)) // all loggers of the peer share one level
		}
		return err
	})
}

// replicateSettings replicates settings of the whole cluster. It writes nothing to the Raft log if they have the given
// values already.
func (h *settingHandlers) replicateSettings(ctx context.Context, shared map[string]string) error {
	if len(shared) == 0 {
		return nil
	}
	holds := func(st *fsm.State) bool { return optionsHold(st.Settings(), shared) }
	if state, err := h.UpToDate(ctx); err == nil && holds(state) {
		return nil
	}
	_, err := h.ChangeOrFail(ctx, fsm.ChangeSettings(shared), holds)
	return err
}

// optionsHold reports whether all given settings have the given values already.
func optionsHold(o fsm.ClusterSettings, changes map[string]string) bool {
	for name, want := range changes {
		if have, known := o.Get(name); known && have != want {
			return false
		}
	}
	return true
}

// isWarmingUp reports whether the server, after its start, is still waiting for brokers to register. The settings
// needWaitForService and waitSecondsForService decide how long it waits.
func (h *settingHandlers) isWarmingUp() bool {
	now := h.dynamic.get()
	return now.Bool(settings.NeedWaitForService) && time.Since(h.started) < now.Seconds(settings.WaitSecondsForService)
}
