package cliutil

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/internal/util/input"
	"namesrv/internal/util/sanitize"
)

// Exit codes of the program.
const (
	ExitDone     = 0
	ExitFailed   = 1
	ExitUsage    = 2
	ExitNoLeader = 3
	ExitTimeout  = 4
)

// ExitCode describes one exit code of the program in the help text.
type ExitCode struct {
	Code    int
	Meaning string
}

// ExitCodes returns all exit codes with their meanings.
func ExitCodes() []ExitCode {
	return []ExitCode{
		{ExitDone, "success"},
		{ExitFailed, "the command failed or was refused (\"namesrv server\" also exits with 1 on invalid usage)"},
		{ExitUsage, "invalid usage: no server was contacted"},
		{ExitNoLeader, "no leader: nothing was changed"},
		{ExitTimeout, "timeout: a write may still have taken effect"},
	}
}

// ExitError is an error that ends the program with a certain exit code.
type ExitError struct {
	Code   int
	Err    error
	Silent bool // print no error line, because the log already says what has happened
}

func (e *ExitError) Error() string { return e.Err.Error() }
func (e *ExitError) Unwrap() error { return e.Err }

// IsUsage reports whether an error means that the command line is wrong.
func IsUsage(err error) bool {
	var exit *ExitError
	return errors.As(err, &exit) && exit.Code == ExitUsage
}

// ReportError writes an error as one line to standard error and returns the exit code of the program.
func ReportError(stderr io.Writer, err error) int {
	if err == nil {
		return ExitDone
	}
	exit := &ExitError{Code: ExitFailed}
	if !errors.As(err, &exit) || !exit.Silent {
		fmt.Fprintf(stderr, "namesrv: %s\n", sanitize.Text(strings.ReplaceAll(err.Error(), "\n", "; ")))
	}
	return exit.Code
}

// Usagef returns the error for an invalid command line.
func Usagef(c *cli.Context, format string, args ...any) error {
	name := "namesrv"
	if c.Command.HelpName != "" {
		name = c.Command.HelpName
	}
	code := ExitUsage
	if isServer(c) {
		code = ExitFailed
	}
	return &ExitError{Code: code, Err: fmt.Errorf("%s; see: %s --help", fmt.Sprintf(format, args...), name)}
}

// OnUsageError handles flags that the cli library does not accept. For "namesrv server", it also
// prints the usage on standard error, like the Apache name server.
func OnUsageError(c *cli.Context, err error, _ bool) error {
	reason := explainDuration(c, err.Error())
	if name, unknown := strings.CutPrefix(reason, "flag provided but not defined: "); unknown {
		if len(name) > len("-x") {
			name = "-" + name // the cli library reports --name as -name
		}
		reason = "unknown flag " + name
		if hint := similarFlag(c.Command, strings.TrimLeft(name, "-")); hint != "" {
			reason += hint
		} else if c.Command.HelpName == "namesrv" || c.Command.HelpName == "" {
			reason += ` (server flags go after "namesrv server")`
		} else if c.Command.ArgsUsage != "" {
			reason += ` (put -- before a name that begins with "-")`
		}
	}
	if start, _, isSwitch := strings.Cut(reason, ": strconv.ParseBool"); isSwitch {
		return Usagef(c, "%s: use true or false", start)
	}
	if isServer(c) {
		c.App.Writer = c.App.ErrWriter
		defer fmt.Fprintln(c.App.ErrWriter)
		_ = cli.ShowSubcommandHelp(c)
	}
	return Usagef(c, "%s", reason)
}

// badDuration matches the cli library's error messages for an invalid duration on the command line
// or in an environment variable.
var badDuration = regexp.MustCompile(`^invalid value ("[^"]*") for flag -(\S+): |^could not parse ("[^"]*") from (.+) as value for flag (\S+): `)

// explainDuration replaces the cli library's error for an invalid duration by one with a valid
// example. It returns other errors unchanged.
func explainDuration(c *cli.Context, reason string) string {
	found := badDuration.FindStringSubmatch(reason)
	if found == nil {
		return reason
	}
	value, name, from := found[1], found[2], ""
	if name == "" {
		value, name, from = found[3], found[5], " of "+found[4]
	}
	at := slices.IndexFunc(c.Command.Flags, func(f cli.Flag) bool { return slices.Contains(f.Names(), name) })
	if at < 0 {
		return reason
	}
	if !IsDuration(c.Command.Flags[at]) {
		return reason
	}
	if number := strings.Trim(value, `"`); strings.Trim(number, "0123456789.") == "" && number != "" {
		return fmt.Sprintf("--%s %s%s: use a unit, as in %ss", name, value, from, number)
	}
	return fmt.Sprintf("--%s %s%s: %v", name, value, from, input.ErrDuration)
}

func isServer(c *cli.Context) bool { return c.Command.Name == ServerName }

// Advise adds a hint to the error of a command that has contacted a server. The hint says what the user can do about
// the error. If isChange is true, the hint after a timeout also warns that the change was possibly made.
func Advise(err error, isChange bool) error {
	var failed *api.Error
	var untrusted *tls.CertificateVerificationError
	var otherHost x509.HostnameError
	switch {
	case errors.As(err, &otherHost):
		return fmt.Errorf("%w; use a host name from the certificate in --admin", err)
	case errors.As(err, &untrusted):
		return fmt.Errorf("%w; use --admin-ca to specify the CA that signed the server's certificate", err)
	case errors.As(err, &failed) && failed.Kind == api.KindWaiting:
		return &ExitError{Code: ExitNoLeader, Err: err} // this error already says how to add the peer to a cluster
	case errors.As(err, &failed) && failed.Kind == api.KindUnauthorized:
		return fmt.Errorf("%w; pass the server's token with --token-file, "+
			"or restart the server if its token file was replaced", err)
	case api.IsUnknownCall(err):
		return fmt.Errorf("%w; the peer is older than this CLI: upgrade it, or use the binary of its release", err)
	}
	uncertain := ""
	if isChange {
		uncertain = " (the change may still have been applied, so check before retrying)"
	}
	for _, advice := range []struct {
		err  error // the advice is for errors that wrap this one
		code int   // exit code of the program after such an error
		next string
	}{
		{api.ErrNoLeader, ExitNoLeader, "this operation requires a quorum and a working disk: " +
			"run namesrv doctor to find the cause; if that fails, run namesrv cluster status on each peer"},
		{context.DeadlineExceeded, ExitTimeout, "try again" + uncertain +
			"; if it fails again, run namesrv doctor, also at another peer (--admin), " +
			"and raise --timeout if the cluster is healthy"},
		{context.Canceled, ExitFailed, "interrupted" + uncertain},
		{client.ErrUnreachable, ExitFailed, "is the server running? If it has stopped or keeps restarting, read its " +
			"log (docker compose logs, or journalctl -u namesrv). Otherwise, use --admin to select another peer " +
			"(a remote peer must be started with --admin-listen)"},
	} {
		if errors.Is(err, advice.err) {
			return &ExitError{Code: advice.code, Err: fmt.Errorf("%w; %s", err, advice.next)}
		}
	}
	return err
}

// ServerName is the name of the command that runs a name server.
const ServerName = "server"

// ExitCodeText lists the exit codes for the help text.
func ExitCodeText() string {
	lines := []string{"Exit codes:"}
	for _, e := range ExitCodes() {
		lines = append(lines, fmt.Sprintf("  %d  %s", e.Code, e.Meaning))
	}
	return strings.Join(lines, "\n")
}
