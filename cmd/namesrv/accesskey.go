package main

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/urfave/cli/v2"

	"namesrv/access"
	"namesrv/server"
)

const flagKeysFile = "access-keys-file"

func accessKeyCommand() *cli.Command {
	return &cli.Command{
		Name: "key", Usage: "create a key with which brokers or tools sign their requests", ArgsUsage: "NAME",
		Description: "The command prints a line for the --access-keys-file of the peers: the name and a random secret. With that flag, it also\n" +
			"adds the line to the file. Every peer needs the same file. No server is contacted.\n\n" +
			"Example:\n  namesrv access key brokers --access-keys-file access.keys",
		Flags:  []cli.Flag{&cli.StringFlag{Name: flagKeysFile, Usage: "`FILE` to which the key is added; a missing one is created"}, outputFlag()},
		Action: createKey,
	}
}

// createdKey is the JSON output of "namesrv access key".
type createdKey struct {
	Name   string `json:"name"`
	Secret string `json:"secret"`
}

func createKey(c *cli.Context) error {
	key := createdKey{Name: c.Args().First(), Secret: rand.Text()}
	if err := access.CheckName(key.Name); err != nil {
		return usagef(c, "%q: %v", key.Name, err)
	}
	if file := c.String(flagKeysFile); file != "" {
		if err := addKey(file, key); err != nil {
			return err
		}
	}
	return show(c, key, func(w io.Writer) { fmt.Fprintln(w, key.Name, key.Secret) })
}

func addKey(path string, key createdKey) error {
	keys, err := server.ReadKeys(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if _, taken := keys[key.Name]; taken {
		return fmt.Errorf("%s already has a key %s, which programs may be using: choose another name", path, key.Name)
	}
	line := key.Name + " " + key.Secret + "\n"
	if old, _ := os.ReadFile(path); len(old) > 0 && old[len(old)-1] != '\n' {
		line = "\n" + line
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	_, err = file.WriteString(line)
	return errors.Join(err, file.Sync(), file.Close())
}
