package main

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/tlsutil/certs"
	"namesrv/internal/util/files"
	"namesrv/internal/util/terminal"
	"namesrv/server/config"
)

const (
	flagDir    = "dir"
	flagDays   = "days"
	flagName   = "name"
	flagHost   = "host"
	flagClient = "client"
)

const (
	caDays   = 3650
	certDays = 365
	maxDays  = 36500
)

func tlsCommand() *cli.Command {
	return &cli.Command{
		Name:  "tls",
		Usage: "create TLS certificates for peers and clients",
		Description: "Use a dedicated certificate authority (CA) for peers, because anyone who holds a certificate\n" +
			"from that CA can impersonate a peer.\n\n" +
			"Existing files are never overwritten. New files are readable only by their owner, except for the CA\n" +
			"certificate. Keys are ECDSA P-256 in PKCS#8 format. These commands do not contact a server.\n\n" +
			"Examples:\n  namesrv tls ca --dir peers\n  namesrv tls cert ns1 --dir peers --host ns1 --host 10.0.0.1",
		Subcommands: []*cli.Command{
			{
				Name: "ca", Usage: "create a certificate authority (CA)",
				Description: "Writes the CA certificate to DIR/ca.pem and its private key to DIR/ca-key.pem.\n" +
					"Distribute the certificate and keep the key secret. DIR is created if it does not exist.\n\n" +
					"Example:\n  namesrv tls ca --dir peers",
				Flags: []cli.Flag{dirFlag(), daysFlag(caDays),
					&cli.StringFlag{Name: flagName, Usage: "common `NAME` of the CA certificate", Value: "namesrv CA"},
					cliutil.OutputFlag()},
				Action: tlsCA,
			},
			{
				Name: "cert", Usage: "create a certificate for a peer or a client", ArgsUsage: "NAME",
				Description: "Writes the certificate to DIR/NAME.pem and its private key to DIR/NAME-key.pem. For a\n" +
					"peer, the hosts must include the host of its --peer-advertise address. A certificate created with\n" +
					"--client is valid only for client authentication, so it cannot be used by a server or a peer.\n\n" +
					"Examples:\n" +
					"  namesrv tls cert ns1 --dir peers --host ns1 --host 10.0.0.1\n" +
					"  namesrv tls cert broker-a --dir clients --client",
				Flags: []cli.Flag{dirFlag(), daysFlag(certDays),
					&cli.StringSliceFlag{Name: flagHost, Usage: "`HOST` name or IP address of the peer; may be repeated", DefaultText: "NAME"},
					&cli.BoolFlag{Name: flagClient, Usage: "create a certificate for client authentication only"},
					cliutil.OutputFlag()},
				Action: tlsCert,
			},
		},
	}
}

func dirFlag() cli.Flag {
	return &cli.StringFlag{Name: flagDir, Usage: "directory (`DIR`) that holds the CA and receives the new files",
		Value: "."}
}

func daysFlag(days int) cli.Flag {
	return &cli.StringFlag{Name: flagDays, Usage: "validity period of the certificate in `DAYS`",
		Value: strconv.Itoa(days), DefaultText: strconv.Itoa(days)}
}

// createdPair is the JSON output of "namesrv tls ca" and "namesrv tls cert".
type createdPair struct {
	Name        string    `json:"name"`
	Certificate string    `json:"certificate"` // path of the certificate file
	Key         string    `json:"key"`         // path of the private key file
	Hosts       []string  `json:"hosts"`       // host names and IP addresses in the certificate; empty for a CA
	Expires     time.Time `json:"expires"`
}

func tlsCA(c *cli.Context) error {
	days, err := daysOf(c)
	if err != nil {
		return err
	}
	ca, err := certs.NewCA(c.String(flagDir), c.String(flagName), days)
	if err != nil {
		return err
	}
	return keepPair(c, ca)
}

func tlsCert(c *cli.Context) error {
	args := c.Args().Slice()
	name := args[0]
	if !config.ValidNodeID(name) || name == certs.CAName || strings.HasSuffix(name, "-key") {
		return cliutil.Usagef(c, "NAME %q: use letters, digits, dots, hyphens and underscores; NAME is "+
			"used as the file name, so it must not clash with the CA's files", name)
	}
	days, err := daysOf(c)
	if err != nil {
		return err
	}
	hosts := cliutil.ListOf(c, flagHost)
	if len(hosts) == 0 {
		hosts = []string{name}
	}
	if at := slices.IndexFunc(hosts, notAHost); at >= 0 {
		return cliutil.Usagef(c, "--host %q: give a host name or an IP address, without a port", hosts[at])
	}
	pair, err := certs.New(c.String(flagDir), certs.Request{Name: name, Hosts: hosts, ClientOnly: c.Bool(flagClient), Days: days})
	if err != nil {
		return err
	}
	return keepPair(c, pair)
}

func notAHost(host string) bool {
	return host == "" || strings.ContainsAny(host, " \t/@[]") || strings.Count(host, ":") == 1
}

// daysOf returns the value of --days, which both tls commands have.
func daysOf(c *cli.Context) (int, error) {
	days, err := strconv.Atoi(strings.TrimSuffix(c.String(flagDays), "d"))
	if err != nil || days < 1 || days > maxDays {
		return 0, cliutil.Usagef(c, "--days %s: it must be from 1 to %d", terminal.Cell(c.String(flagDays)), maxDays)
	}
	return days, nil
}

// keepPair makes a new certificate and its key survive a power failure, and then prints their paths.
func keepPair(c *cli.Context, p certs.Pair) error {
	if err := errors.Join(files.Sync(p.KeyFile), files.Sync(p.CertFile)); err != nil {
		return err
	}
	made := createdPair{Name: p.Cert.Subject.CommonName, Certificate: p.CertFile, Key: p.KeyFile, Hosts: slices.Clone(p.Cert.DNSNames), Expires: p.Cert.NotAfter}
	for _, ip := range p.Cert.IPAddresses {
		made.Hosts = append(made.Hosts, ip.String())
	}
	return cliutil.Show(c, made, func(w io.Writer) {
		fmt.Fprintf(w, "wrote %s and %s, valid until %s\n", made.Certificate, made.Key, made.Expires.Format(time.DateOnly))
	})
}
