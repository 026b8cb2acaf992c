package main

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
	"namesrv/internal/visible"
)

const (
	exitDone     = 0
	exitFailed   = 1
	exitUsage    = 2
	exitNoLeader = 3
	exitTimeout  = 4
)

// exitCode describes one exit code of the program in the help text.
type exitCode struct {
	code    int
	meaning string
}

func exitCodes() []exitCode {
	return []exitCode{
		{exitDone, "success"},
		{exitFailed, "failed or refused: standard error says why, and what to do next; namesrv server also uses it for wrong usage, like the stock server"},
		{exitUsage, "wrong usage: no server was contacted"},
		{exitNoLeader, "no leader: nothing was changed"},
		{exitTimeout, "timeout: a change may have been made anyway"},
	}
}

type exitError struct {
	code int
	err  error
}

func (e *exitError) Error() string { return e.err.Error() }
func (e *exitError) Unwrap() error { return e.err }

// isUsage reports whether an error means that the command line is wrong.
func isUsage(err error) bool {
	var exit *exitError
	return errors.As(err, &exit) && exit.code == exitUsage
}

// reportError writes an error as one line to standard error and returns the exit code of the program.
func reportError(stderr io.Writer, err error) int {
	if err == nil {
		return exitDone
	}
	fmt.Fprintf(stderr, "namesrv: %s\n", visible.Text(strings.ReplaceAll(err.Error(), "\n", "; ")))
	var exit *exitError
	if errors.As(err, &exit) {
		return exit.code
	}
	return exitFailed
}

// usagef returns the error for an invalid command line.
func usagef(c *cli.Context, format string, args ...any) error {
	name := "namesrv"
	if c.Command.HelpName != "" {
		name = c.Command.HelpName
	}
	code := exitUsage
	if isServer(c) {
		code = exitFailed
	}
	return &exitError{code: code, err: fmt.Errorf("%s; see: %s --help", fmt.Sprintf(format, args...), name)}
}

// onUsageError handles flags that the cli library does not accept. For "namesrv server", it also
// prints the usage on standard error, like the Apache name server.
func onUsageError(c *cli.Context, err error, _ bool) error {
	reason := explainDuration(c, err.Error())
	if name, unknown := strings.CutPrefix(reason, "flag provided but not defined: "); unknown {
		if len(name) > len("-x") {
			name = "-" + name // the cli library reports --name as -name
		}
		reason = "unknown flag " + name
		if c.Command.HelpName == "namesrv" || c.Command.HelpName == "" {
			reason += ` (flags of the server follow the word "server")`
		}
	}
	if isServer(c) {
		c.App.Writer = c.App.ErrWriter
		defer fmt.Fprintln(c.App.ErrWriter)
		_ = cli.ShowSubcommandHelp(c)
	}
	return usagef(c, "%s", reason)
}

// badDuration matches the cli library's error messages for an invalid duration on the command line
// or in an environment variable.
var badDuration = regexp.MustCompile(`^invalid value ("[^"]*") for flag -(\S+): |^could not parse ("[^"]*") as duration value from (.+) for flag (\S+): `)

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
	if _, duration := c.Command.Flags[at].(*cli.DurationFlag); !duration {
		return reason
	}
	if number := strings.Trim(value, `"`); strings.Trim(number, "0123456789.") == "" && number != "" {
		return fmt.Sprintf("--%s %s%s: use a unit, as in %ss", name, value, from, number)
	}
	return fmt.Sprintf("--%s %s%s: it is not a duration; use 500ms, 10s or 2m, for example", name, value, from)
}

func isServer(c *cli.Context) bool { return c.Command.Name == serverName }

// advise adds a hint to the error of a command that has contacted a server. The hint says what the user can do about
// the error. If isChange is true, the hint after a timeout also warns that the change was possibly made.
func advise(err error, isChange bool) error {
	var failed *api.Error
	var untrusted *tls.CertificateVerificationError
	var otherHost x509.HostnameError
	switch {
	case errors.As(err, &otherHost):
		return fmt.Errorf("%w; use a host name from the certificate in --admin", err)
	case errors.As(err, &untrusted):
		return fmt.Errorf("%w; --admin-ca names the file with the CA of the server's certificate", err)
	case errors.As(err, &failed) && failed.Kind == api.KindWaiting:
		return &exitError{exitNoLeader, err} // this error already says how to add the peer to a cluster
	case errors.As(err, &failed) && failed.Kind == api.KindUnauthorized:
		return fmt.Errorf("%w; give the server's token with --token-file", err)
	}
	uncertain := ""
	if isChange {
		uncertain = " (the change may have been made anyway, so check before you repeat it)"
	}
	for _, advice := range []struct {
		err  error // the advice is for errors that wrap this one
		code int   // exit code of the program after such an error
		next string
	}{
		{api.ErrNoLeader, exitNoLeader, "a majority of the voters must run and reach each other: check each peer with namesrv cluster status"},
		{context.DeadlineExceeded, exitTimeout, "try again or raise --timeout" + uncertain},
		{context.Canceled, exitFailed, "interrupted" + uncertain},
		{client.ErrUnreachable, exitFailed, "is the server running? --admin names another peer"},
	} {
		if errors.Is(err, advice.err) {
			return &exitError{advice.code, fmt.Errorf("%w; %s", err, advice.next)}
		}
	}
	return err
}
