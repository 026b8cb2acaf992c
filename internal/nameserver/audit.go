package nameserver

import (
	"errors"

	"github.com/hashicorp/go-hclog"

	"namesrv/cluster"
	"namesrv/fsm/history"
	"namesrv/internal/nameserver/reply"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/util/loglimit"
	"namesrv/remoting"
)

// ErrAbsent means that a change had no effect, because the topic, key or broker to be changed does not exist. On the
// client port, such a change is answered with success, as by the Apache name server.
var ErrAbsent = errors.New("nothing was changed")

// unlessAbsent returns nil if err is ErrAbsent, and otherwise err.
func unlessAbsent(err error) error {
	if errors.Is(err, ErrAbsent) {
		return nil
	}
	return err
}

// auditLog writes log lines that say which client has requested which change over the client port, and whether the
// change has succeeded.
type auditLog struct {
	log   hclog.Logger
	raft  store.RaftCluster
	lines loglimit.Limit
}

// maxResult is the maximum length of the error text in an audit line, in bytes. An error can repeat a name from the
// request.
const maxResult = 1024

// This method writes one line to the audit log. If the change has succeeded, the line contains the index of the last
// applied Raft log entry as "index". The tables at that index include the change.
//
// Any client can send changes as fast as it likes, and could fill the disk with log lines. Therefore a client that
// repeats a change of the same object causes at most one line a minute. Refused requests are limited more strictly: a
// client causes at most one line a minute for all refused requests of the same kind, whatever object they name.
func (a *auditLog) record(what string, c *remoting.Conn, err error, target ...any) {
	line := append([]any{"who", c.RemoteAddr()}, reply.Shortened(target)...)
	subject := "refused " + what
	if err == nil || errors.Is(err, cluster.ErrUnknownOutcome) {
		subject = reply.SubjectOf(what, line[2:]) // each changed object has its own limit of log lines
	}
	log := a.lines.For(a.log, c.Host()+" "+subject)
	if err != nil {
		log.Info(what, append(line, "result", history.Cut(err.Error(), maxResult))...)
		return
	}
	log.Info(what, append(line, "result", "done", "index", a.raft.Applied())...)
}
