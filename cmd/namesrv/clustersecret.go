package main

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/urfave/cli/v2"

	"namesrv/cluster/secret"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/util/files"
)

const (
	flagIfMissing  = "if-missing"
	flagSecretFile = "peer-secret-file"
)

// secretCommand returns the command that creates a secret file for the flag --peer-secret-file.
func secretCommand() *cli.Command {
	return &cli.Command{
		Name: "secret", Usage: "create the shared secret that peers use to authenticate each other", ArgsUsage: "FILE",
		Description: "Copy FILE to every peer and start each peer with --peer-secret-file FILE. Use a different secret\n" +
			"for each cluster. FILE is readable only by its owner, and an existing file is never overwritten. If FILE\n" +
			"is -, the secret is written to standard output. This command does not contact a server.\n\n" +
			"Example:\n  namesrv cluster secret peer.secret",
		Flags: []cli.Flag{&cli.BoolFlag{Name: flagIfMissing, Usage: "succeed without changes if FILE already exists"},
			cliutil.OutputFlag()},
		Action: clusterSecret,
	}
}

// createdSecret is the JSON output of "namesrv cluster secret". It never contains the secret
// itself.
type createdSecret struct {
	File    string `json:"file"`
	Created bool   `json:"created"` // false if the secret file already existed
}

func clusterSecret(c *cli.Context) error {
	args := c.Args().Slice()
	if args[0] == standardStream {
		_, err := fmt.Fprintln(c.App.Writer, secret.New())
		return err
	}
	made := createdSecret{File: args[0], Created: true}
	err := writeSecret(made.File)
	if errors.Is(err, fs.ErrExist) {
		if !c.Bool(flagIfMissing) {
			return fmt.Errorf("%s already exists and was not overwritten: peers may be using it", made.File)
		}
		made.Created, err = false, nil
	}
	if err != nil {
		return err
	}
	return cliutil.Show(c, made, func(w io.Writer) {
		if !made.Created {
			fmt.Fprintf(w, "%s exists: nothing was changed\n", made.File)
			return
		}
		fmt.Fprintf(w, "wrote %s. Copy it to every peer of the cluster, and start each with --peer-secret-file %s\n", made.File, made.File)
	})
}

// writeSecret creates a secret file atomically, so that a server that starts at the same time never reads an incomplete
// secret.
func writeSecret(path string) error {
	draft, err := files.CreateTemp(filepath.Dir(path), ".secret-") // CreateTemp makes the file readable only for its owner
	if err != nil {
		return files.HideTemporary(path, err)
	}
	defer os.Remove(draft.Name())
	_, err = fmt.Fprintln(draft, secret.New())
	if err = errors.Join(err, draft.Sync(), draft.Close()); err != nil {
		return files.HideTemporary(path, err)
	}
	if err := os.Link(draft.Name(), path); err != nil { // unlike os.Rename, os.Link does not replace an existing file
		return files.HideTemporary(path, err)
	}
	_ = os.Remove(draft.Name()) // before the sync, so that a power failure leaves no second copy of the secret
	return files.Sync(path)
}

func importSecretCommand() *cli.Command {
	return &cli.Command{
		Name: "import-secret", Usage: "install or rotate the shared secret on this peer", ArgsUsage: "FILE",
		Description: "Validates FILE and copies it to --peer-secret-file, which a running peer uses for new connections.\n" +
			"If FILE is -, it is read from standard input, which is useful for containers that have no shell.\n" +
			"Run the command on every peer, as the server's user or as root. It does not contact a server.\n\n" +
			"To rotate the secret, import three files in turn, finishing on all peers before you start the next.\n" +
			"The first lists the old secret and then the new one, the second lists them in reverse order, and " +
			"the third contains only the new secret. Skipping a step requires --force.\n\n" +
			"Example:\n  namesrv cluster import-secret peer.secret --peer-secret-file /secrets/peer.secret",
		Flags:  importFlags(flagSecretFile, "replace the secret even if this locks out peers that still use the current one"),
		Action: func(c *cli.Context) error { return importFile(c, flagSecretFile, secret.Check, secret.CheckRotation) },
	}
}
