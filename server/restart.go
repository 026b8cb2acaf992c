package server

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"namesrv/cluster/disk"
	"namesrv/internal/advice"
	"namesrv/internal/peerreport"
	"namesrv/internal/tlsconf"
	"namesrv/internal/util/wait"
	"namesrv/server/config"
)

// restartCheckPauses are the pauses after a passed and after a failed check.
var restartCheckPauses = [2]time.Duration{30 * time.Second, 10 * time.Second}

// watchFiles notes the mistakes that have not prevented this start, and then looks for new ones in the background.
// It must return before the peer serves, or a file that breaks just afterwards would count as such a mistake.
func (p *runningPeer) watchFiles(ctx context.Context) {
	if p.cfg.Reload != nil && !p.cfg.IsTemporary() {
		tolerated := fmt.Sprint(p.checkNextStart())
		go p.repeatStartupChecks(ctx, tolerated)
	}
}

// repeatStartupChecks keeps p.restartProblem up to date. It blocks while a disk hangs, so nothing may wait for it.
func (p *runningPeer) repeatStartupChecks(ctx context.Context, tolerated string) {
	for failures := 0; wait.Sleep(ctx, restartCheckPauses[min(failures, 1)]); {
		err := p.checkRestart()
		if err == nil {
			tolerated = ""
		}
		if err == nil || err.Error() == tolerated {
			failures = 0
			p.restartProblem.Store(nil)
		} else if failures++; failures > 1 { // a single failure may be a file that is being replaced
			p.restartProblem.Store(&peerreport.RestartProblem{
				Reason: fmt.Sprintf("%.1000s", err), LacksData: errors.Is(err, disk.ErrDamaged)})
		}
	}
}

// checkRestart returns why this peer would not start with its present files, or would be rejected by the others.
func (p *runningPeer) checkRestart() error {
	all := []error{p.checkNextStart()}
	for _, reason := range slices.Sorted(maps.Values(p.node.UntrustedLinks())) {
		all = append(all, errors.New("new connections fail: "+reason))
	}
	return errors.Join(all...)
}

func (p *runningPeer) checkNextStart() error {
	dataErr := disk.Check(p.cfg.DataDir, p.node.FirstLogIndex())
	if dataErr != nil || tlsconf.NamesPipe(p.cfg) {
		return advice.AddOnPermission(dataErr, p.cfg.DataDir)
	}
	next, err := p.cfg.Reload()
	if err != nil || tlsconf.NamesPipe(next) {
		return err
	}
	if slices.Contains(next.NotGiven, config.FlagDataDir) && p.cfg.DataDir == next.SeparateDataDir() {
		next.DataDir = p.cfg.DataDir // see openInDataDir
	}
	if disk.ReadIdentity(next.DataDir).MemberID != p.node.MemberID() {
		return fmt.Errorf("--data-dir %s does not contain this peer's identity", next.DataDir)
	}
	if err := p.node.CheckExpect(next.BootstrapExpect); err != nil {
		return fmt.Errorf("%w; %s", err, advice.For(err))
	}
	next.BackupDir = "" // it never prevents a start, and has its own finding
	return errors.Join(Check(next), tlsconf.CheckOwnCertificate(next))
}
