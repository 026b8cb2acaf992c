package serve

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/urfave/cli/v2"

	"namesrv/cmd/namesrv/internal/kit"
	"namesrv/internal/console"
	"namesrv/internal/settings"
	"namesrv/server"
	"namesrv/server/advice"
	"namesrv/server/config"
)

// FlagKeysFile is a flag of "namesrv server" and of "namesrv access key".
const FlagKeysFile = "access-keys-file"

// Flags of "namesrv server" that are not settings of the property file.
const (
	flagConfigFile  = "configFile"
	flagPrintConfig = "printConfigItem"
	flagNamesrvAddr = "namesrvAddr"
	flagListen      = "listen"
	flagCheck       = "check"
)

// serverSetting is a flag of "namesrv server" that is also a key of the property file.
type serverSetting struct {
	flag    string
	setting string   // name of the setting in the property file
	def     string   // default value; "" if the default depends on the machine or on other flags
	defText string   // description of the default in the help text, if the default itself is not suitable
	choices []string // allowed values; nil if any text is allowed
	isList  bool     // the flag may be repeated
	usage   string
}

func serverSettings() []serverSetting {
	return []serverSetting{
		{flag: "node-id", setting: settings.NodeID, defText: "the ID stored in --data-dir, or the host name",
			usage: "`NAME` of this peer, unique in its cluster"},
		{flag: "data-dir", setting: settings.DataDir, defText: "~/namesrv/raft",
			usage: "`DIR` for the Raft log, snapshots and the identity of this peer"},
		{flag: "advertise", setting: settings.Advertise, defText: "the host of --listen, or the host name",
			usage: "`HOST:PORT` at which clients and brokers reach this peer"},
		{flag: "peer-listen", setting: settings.PeerListen, defText: "0.0.0.0:9875, or 127.0.0.1:9875 without --bootstrap-expect",
			usage: "`HOST:PORT` to listen on for other peers"},
		{flag: "peer-advertise", setting: settings.PeerAdvertise, defText: "the host of --peer-listen, or the host name",
			usage: "`HOST:PORT` at which other peers reach this one"},
		{flag: "controller-listen", setting: settings.ControlListen, defText: "none",
			usage: "second `HOST:PORT` to listen on for clients and brokers, for brokers whose controllerAddr has another port"},
		{flag: "admin-listen", setting: settings.AdminListen, def: "127.0.0.1:9874",
			usage: "`HOST:PORT` to listen on for the HTTP API, which serves commands, health checks and metrics"},
		{flag: "bootstrap-expect", setting: settings.BootstrapExpect, defText: "a cluster of this peer alone",
			usage: "`N` peers in --join form a new cluster; 0 waits for namesrv cluster join"},
		{flag: "join", setting: settings.Join, isList: true,
			usage: "`HOST:PORT,...` of all peers that form the cluster, the same list at each peer; after a change of addresses, peers also find each other with it"},
		{flag: "peer-secret-file", setting: settings.PeerSecretFile,
			usage: "`FILE` with the secret that all peers share, created by namesrv cluster secret; required if other machines can reach --peer-listen, unless --peer-ca is given"},
		{flag: "peer-network-trusted", setting: settings.TrustedNetwork, def: "false", choices: []string{"true", "false"},
			usage: "accept peers without a secret or a certificate, because only peers can reach --peer-listen"},
		{flag: "peer-ca", setting: settings.PeerCA,
			usage: "`FILE` with the CA certificates for checking other peers, instead of a secret"},
		{flag: "peer-cert", setting: settings.PeerCert, usage: "`FILE` with the certificate of this peer"},
		{flag: "peer-key", setting: settings.PeerKey, usage: "`FILE` with the key of --peer-cert"},
		{flag: "admin-cert", setting: settings.AdminCert,
			usage: "`FILE` with the certificate of the HTTP API, which then accepts only HTTPS"},
		{flag: "admin-key", setting: settings.AdminKey, usage: "`FILE` with the key of --admin-cert"},
		{flag: "admin-token-file", setting: settings.AdminTokenFile,
			usage: "`FILE` with the token that the HTTP API requires; needed if other machines can reach --admin-listen; a missing file in --data-dir is created"},
		{flag: "log-level", setting: settings.LogLevel, def: "info", choices: settings.LogLevels(),
			usage: "`LEVEL` trace, debug, info, warn, error or off"},
		{flag: "log-json", setting: settings.LogJSON, def: "false", choices: []string{"true", "false"},
			usage: "write the log as JSON, one object per line"},
		{flag: "raft-profile", setting: settings.RaftProfile, def: "lan", choices: []string{"lan", "wan"},
			usage: "`PROFILE` lan, or wan for distant peers, which takes ten times as long to notice a lost leader"},
		{flag: "read-consistency", setting: settings.ReadConsistency, def: "linearizable", choices: []string{"linearizable", "local"},
			usage: "`MODE` linearizable, or local for faster route queries that may return slightly old routes"},
		{flag: "on-no-leader", setting: settings.OnNoLeader, def: "routes", choices: []string{"routes", "serve", "refuse"},
			usage: "`MODE` without a leader: routes follows the brokers but returns no KV, serve also returns the last known KV, refuse returns errors"},
		{flag: "max-connections", setting: settings.MaxConnections, defText: "one for each 48 KiB of the memory limit",
			usage: "`NUMBER` of connections to the client ports; above it, each new one replaces an idle one"},
		{flag: "changes-from", setting: settings.ChangesFrom, isList: true,
			usage: "`NETWORKS` of brokers and administrators, for example 10.1.0.0/16,10.2.0.7; all other clients can only read, whatever the access policy says"},
		{flag: FlagKeysFile, setting: settings.AccessKeys,
			usage: "`FILE` with the keys that the access policy names, created by namesrv access key; read again when it changes"},
		{flag: "broker-access-key", setting: settings.BrokerAccessKey,
			usage: "`NAME` of the key in --access-keys-file with which this peer signs its requests to brokers that check keys"},
		{flag: "access-policy-file", setting: settings.AccessPolicy,
			usage: "`FILE` with the access policy of a new cluster; later, namesrv access apply changes it"},
		{flag: "access-ignore-policy", setting: settings.AccessIgnore, def: "false", choices: []string{"true", "false"},
			usage: "give everybody every role at this peer; for emergencies without a leader, when namesrv access off cannot work"},
	}
}

// Command returns the command "server". version and commit describe the build of the program.
func Command(version, commit string) *cli.Command {
	return &cli.Command{
		Name:  kit.ServerName,
		Usage: "run a name server",
		Description: "Without any flag, the server is a complete cluster by itself. Flags take precedence over environment variables,\n" +
			"and these over the file of -c. The file accepts the stock keys and the flags below, written without hyphens:\n" +
			"peer-listen is peerListen.\n\n" +
			"With --check, the server only checks its settings. It opens no port and writes nothing, so you can check new settings\n" +
			"before you restart a running server with them.\n\n" +
			"Examples:\n" +
			"  namesrv server\n" +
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

func serverFlags() []cli.Flag {
	flags := []cli.Flag{
		&cli.StringFlag{Name: flagConfigFile, Aliases: []string{"c"}, Usage: "Java properties `FILE` with stock settings"},
		&cli.BoolFlag{Name: flagPrintConfig, Aliases: []string{"p"}, Usage: "print the settings in force and exit"},
		&cli.BoolFlag{Name: flagCheck, Usage: "check all settings and the files that they name, and exit with 1 if there is a mistake"},
		&cli.StringFlag{Name: flagNamesrvAddr, Aliases: []string{"n"}, Usage: "`ADDRESS` is accepted and ignored, like in the stock server"},
		&cli.StringSliceFlag{Name: flagListen, Usage: "`HOST:PORT` to listen on for clients and brokers; each NAME=HOST:PORT adds a listener, which serves the address view NAME and which the access policy can name",
			DefaultText: "bindAddress and listenPort of the file, or 0.0.0.0:9876"},
	}
	for _, s := range serverSettings() {
		switch {
		case s.isSwitch():
			flags = append(flags, &cli.BoolFlag{Name: s.flag, Usage: s.usage})
		case s.isList:
			flags = append(flags, &cli.StringSliceFlag{Name: s.flag, Usage: s.usage})
		default:
			flags = append(flags, &cli.StringFlag{Name: s.flag, Usage: s.usage, DefaultText: cmp.Or(s.defText, s.def)})
		}
	}
	return append(kit.WithEnvironment(flags), propertyFlag())
}

// Choices returns the values that a flag of the server accepts, or nil if it accepts any text.
func Choices(name string) []string {
	for _, s := range serverSettings() {
		if s.flag == name {
			return s.choices
		}
	}
	return nil
}

// isSwitch reports whether a flag is boolean and therefore needs no value.
func (s serverSetting) isSwitch() bool { return s.def == "false" }

// inspect prints or checks the settings, and starts no server.
func inspect(c *cli.Context, version, commit string) error {
	cfg, err := loadConfig(c, version, commit)
	if err != nil {
		return err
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
	cfg, err := loadConfig(c, version, commit)
	if err == nil {
		json, _ := cfg.Settings.Value(settings.LogJSON)
		out.ReportTo(cfg.Logger, json == "true")
		cfg.DroppedLogLines = out.Stderr.Dropped
		err = run(c.Context, cfg)
	}
	if err != nil {
		return &kit.ExitError{Code: kit.ReportError(out.Stderr, err), Err: err, Silent: true}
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
		return &kit.ExitError{Code: kit.ExitFailed, Err: err, Silent: true}
	}
	return advice.Add(err)
}
