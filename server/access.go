package server

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"namesrv/admin/api"
	"namesrv/fsm"
	"namesrv/internal/access"
	"namesrv/internal/peerreport"
	"namesrv/internal/util/input"
	"namesrv/internal/util/loglimit"
	"namesrv/internal/util/sysio"
	"namesrv/server/config"
)

// firstPolicy returns the text of --access-policy-file, or "" without this flag.
func firstPolicy(cfg *config.Config) (string, error) {
	if cfg.AccessPolicyFile == "" {
		return "", nil
	}
	text, err := input.ReadText(cfg.AccessPolicyFile, access.MaxPolicyBytes)
	if err != nil {
		return "", fmt.Errorf("--access-policy-file: %w", err)
	}
	if _, err := access.Parse(text); err != nil {
		return "", fmt.Errorf("--access-policy-file %s: %w", cfg.AccessPolicyFile, err)
	}
	return access.WithoutOddComments(text)
}

// newGuard returns the guard of the client port, and the counter of the requests that it refuses.
func (p *runningPeer) newGuard() (*access.Guard, prometheus.Collector) {
	counter := prometheus.NewCounterVec(prometheus.CounterOpts{Namespace: metricsNamespace, Name: "access_refused_total",
		Help: "Requests denied by the access policy or --changes-from. With enforced=false, they were only reported."}, []string{"role", "enforced"})
	for _, role := range []api.AccessRole{api.RoleRead, api.RoleBroker, api.RoleAdmin, api.RoleBrokerOrAdmin} {
		counter.WithLabelValues(string(role), "true") // create the counters, so that monitoring sees 0 before the first refusal
		counter.WithLabelValues(string(role), "false")
	}
	log, limit := p.cfg.Logger.Named("access"), new(loglimit.Limit)
	cfg := access.Config{Keys: p.keys.get, ChangesFrom: p.cfg.ChangesFrom, Policy: func() string { return p.tables.State().AccessPolicy() }}
	cfg.ContainerNetworks = sysio.ContainerNetworks
	if p.cfg.IgnorePolicy {
		cfg.Policy = func() string { return "" }
	}
	cfg.OnRefusal = func(r api.AccessRefusal) {
		counter.WithLabelValues(string(r.Role), strconv.FormatBool(r.Enforced)).Inc()
		if !limit.Allow(fmt.Sprint(r.Caller, r.Role, r.Enforced)) {
			return
		}
		message := "refused a request"
		if !r.Enforced {
			message = "would refuse a request in the mode enforce"
		}
		r.Locate(sysio.ContainerNetworks())
		log.Warn(message, "who", r.Caller.String(), "code", r.Code, "why", r.Why(), "advice", access.Remedy(r))
	}
	return access.NewGuard(cfg), counter
}

// accessState says how well the client port of this peer is protected.
func (p *runningPeer) accessState() api.AccessState {
	switch policy := p.guard.Policy(); {
	case p.cfg.IgnorePolicy && p.tables.State().AccessPolicy() != "":
		return api.AccessIgnored
	case !policy.IsOpen() && policy.Mode == access.Enforce:
		return api.AccessEnforce
	case !policy.IsOpen():
		return api.AccessReport
	case len(p.cfg.ChangesFrom) > 0:
		return api.AccessChangesFrom
	case slices.ContainsFunc(p.cfg.ClientListeners(), func(l config.Listener) bool { return !p.cfg.Resolved(l.Addr).Loopback() }):
		return api.AccessOpen
	}
	return api.AccessLocal
}

// reportPolicy logs where the access policy is not what the flags of this peer suggest.
func (p *runningPeer) reportPolicy() {
	if s := p.accessState(); p.cfg.BrokerAccessKey != "" && len(p.cfg.ChangesFrom) == 0 && s != api.AccessEnforce && s != api.AccessLocal {
		p.cfg.Logger.Warn("whoever reaches the client port can register as a broker, "+
			"and obtain requests signed with --broker-access-key",
			"advice", "enforce an access policy, or restrict the port with a firewall")
	}
	if p.cfg.AccessPolicyFile == "" {
		return
	}
	text, _ := firstPolicy(p.cfg)
	file, err := access.ParseFile(text)
	if err == nil {
		p.filePolicy.Store(file.Policy)
	}
	if !p.node.HasLastKnownState() {
		return
	}
	state := p.tables.State()
	stored, _ := input.Text([]byte(state.AccessPolicy())) // an earlier release has stored the file as it was
	if err != nil || file.Policy != nil && file.Text != stored || file.HasViews && !file.Views.Equal(state.Views()) {
		p.cfg.Logger.Warn("--access-policy-file is ignored, because it applies only to a new cluster. "+
			"To change the policy, run: namesrv access apply", "file", p.cfg.AccessPolicyFile)
	}
}

// ignoredPolicy returns the path of --access-policy-file if the cluster has no policy although the file has one, or if it
// only reports callers although the file refuses them. Otherwise it returns "".
func (p *runningPeer) ignoredPolicy() string {
	file, stored := p.filePolicy.Load(), p.guard.Policy()
	if file == nil || file.IsOpen() || p.cfg.IgnorePolicy || !p.node.HasLastKnownState() {
		return ""
	}
	if stored.IsOpen() || stored.Mode != access.Enforce && file.Mode == access.Enforce {
		return p.cfg.AccessPolicyFile
	}
	return ""
}

// ownAccess returns what this peer knows about access to its client port.
func (p *runningPeer) ownAccess() api.AccessPeer {
	p.keys.reload() // an operator may have added a key a moment ago
	report := p.guard.Report()
	for _, l := range p.cfg.ClientListeners() {
		report.Listeners = append(report.Listeners, l.Name)
	}
	slices.Sort(report.Listeners)
	report.Listeners, report.Verifies = slices.Compact(report.Listeners), p.gate.NamesClients()
	report.Tokenless = p.cfg.AdminTokenFile == ""
	return report
}

// maxDenied is how many refused callers a peer reports as problems. "namesrv access show" lists more.
const maxDenied = 20

// deniedCallers returns the callers that this peer has recently refused.
func (p *runningPeer) deniedCallers() (all []peerreport.DeniedCaller) {
	for _, r := range p.guard.Refusals() {
		if len(all) < maxDenied && time.Since(r.Last) < refusalMemory {
			all = append(all, peerreport.DeniedCaller{Caller: r.Caller.String(), Broker: r.Broker, Why: r.Why(),
				Remedy: access.Remedy(r), Enforced: r.Enforced, IsClient: r.Role == api.RoleRead})
		}
	}
	return all
}

// brokersInViews returns the brokers whose own route queries this peer answers from an address view.
func (p *runningPeer) brokersInViews() (all []peerreport.BrokerInView) {
	state := p.tables.State()
	names := state.ViewNames()
	if len(names) == 0 {
		return nil
	}
	for _, s := range p.guard.Brokers(time.Now().Add(-fsm.DefaultTimeoutMillis * time.Millisecond)) {
		if view := state.Views().Select(s.Listener, s.From); slices.Contains(names, view) {
			all = append(all, peerreport.BrokerInView{
				Broker: s.Broker, Address: s.Address, View: view, ByNetwork: s.Listener == access.DefaultListener,
			})
		}
	}
	return all
}
