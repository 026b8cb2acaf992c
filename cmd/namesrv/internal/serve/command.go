package serve

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/urfave/cli/v2"

	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/advice"
	"namesrv/internal/settings"
	"namesrv/internal/util/console"
	"namesrv/server"
	"namesrv/server/config"
)

// FlagKeysFile is a flag of "namesrv server" and of "namesrv access key".
const FlagKeysFile = "access-keys-file"

// Flags of "namesrv server" that are not settings of the property file.
const (
	flagConfigFile  = "configFile"
	flagPrintConfig = "printConfigItem"
	flagNamesrvAddr = "namesrvAddr"
	flagCheck       = "check"
	flagDev         = "dev"
	flagDropIn      = "drop-in"
	flagDefaultDir  = "default-data-dir"
)

// Command returns the command "server". version and commit describe the build of the program.
func Command(version, commit string) *cli.Command {
	return &cli.Command{
		Name:  cliutil.ServerName,
		Usage: "run a name server",
		Description: "Without flags, the server runs as a single-node cluster and stores its data in ~/namesrv/raft.\n" +
			"To try it out without leaving anything behind, use --dev.\n\n" +
			"Flags take precedence over environment variables, which override the properties file (-c). The file\n" +
			"accepts Apache's settings and every flag except the general options, written in camel case:\n" +
			"--peer-listen is peerListen.\n\n" +
			"Examples:\n" +
			"  namesrv server --dev\n" +
			"  namesrv server --check -c namesrv.properties\n" +
			"  namesrv server -c namesrv.properties --data-dir /var/lib/namesrv\n" +
			"  namesrv server --node-id n1 --peer-advertise ns1:9875 \\\n" +
			"      --bootstrap-expect 3 --join ns1:9875,ns2:9875,ns3:9875 --peer-secret-file peer.secret",
		Flags: serverFlags(),
		Action: func(c *cli.Context) error {
			if c.Bool(flagPrintConfig) || c.Bool(flagCheck) {
				return inspect(c, version, commit)
			}
			return serve(c, version, commit)
		},
	}
}

// inspect prints or checks the settings, and starts no server.
func inspect(c *cli.Context, version, commit string) error {
	cfg, err := loadConfig(c, c.App.ErrWriter, version, commit)
	if err != nil {
		return advice.AddOnPermission(err, "")
	}
	if c.Bool(flagPrintConfig) {
		_, err := c.App.Writer.Write(cfg.Settings.Render())
		return err
	}
	if err := server.Check(cfg); err != nil {
		return err
	}
	_, err = fmt.Fprintln(c.App.Writer, "the settings are valid")
	return err
}

// serve runs a server whose output never blocks. It prints the error itself, so that this line follows the log through
// the same queue.
func serve(c *cli.Context, version, commit string) error {
	out := console.Open(c.App.Writer, c.App.ErrWriter)
	defer out.Close()
	c.App.Writer, c.App.ErrWriter = out.Stdout, out.Stderr
	cfg, err := loadConfig(c, c.App.ErrWriter, version, commit)
	if err = advice.AddOnPermission(err, ""); err == nil {
		json, _ := cfg.Settings.Value(settings.LogJSON)
		out.ReportTo(cfg.Logger, json == "true")
		cfg.Reload = func() (*config.Config, error) { return loadConfig(c, io.Discard, version, commit) }
		cfg.DroppedLogLines = out.Stderr.Dropped
		if c.Bool(flagDropIn) {
			imitateApache(c, cfg)
		}
		err = run(c.Context, cfg)
	}
	if err != nil {
		return &cliutil.ExitError{Code: cliutil.ReportError(out.Stderr, err), Err: err, Silent: true}
	}
	return nil
}

func run(ctx context.Context, cfg *config.Config) error {
	if cfg.ConfigFile != "" {
		fmt.Fprintf(cfg.Stdout, "load config properties file OK, %s\n", cfg.ConfigFile)
	}
	limitMemory(cfg.Logger)
	err := server.Run(ctx, cfg)
	if errors.Is(err, server.ErrRemoved) {
		return &cliutil.ExitError{Code: cliutil.ExitFailed, Err: err, Silent: true}
	}
	return advice.Add(err)
}
