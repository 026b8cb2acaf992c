package cliutil

import (
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"namesrv/internal/util/input"
)

// ListOf returns the elements of all values of a cli.StringSliceFlag.
func ListOf(c *cli.Context, flag string) []string { return input.List(c.StringSlice(flag)...) }

// ExpandPaths expands a leading ~ in all flags of a command whose value is a FILE or a DIR.
func ExpandPaths(c *cli.Context) error {
	for _, flag := range c.Command.Flags {
		f, ok := flag.(*cli.StringFlag)
		if isPath := ok && (strings.Contains(f.Usage, "`FILE`") || strings.Contains(f.Usage, "`DIR`")); !isPath {
			continue
		}
		if path := input.ExpandHome(c.String(f.Name)); path != c.String(f.Name) {
			if err := c.Set(f.Name, path); err != nil {
				return err
			}
		}
	}
	return nil
}

// DurationFlag returns a flag for a duration, which cli.Context.Duration reads. Unlike cli.DurationFlag, it accepts days.
func DurationFlag(name, usage string, def time.Duration) *cli.GenericFlag {
	return &cli.GenericFlag{Name: name, Usage: usage, Value: new(duration(def)), DefaultText: def.String()}
}

// IsDuration reports whether DurationFlag has returned a flag.
func IsDuration(flag cli.Flag) bool {
	generic, ok := flag.(*cli.GenericFlag)
	if ok {
		_, ok = generic.Value.(*duration)
	}
	return ok
}

// duration implements flag.Value.
type duration time.Duration

func (d *duration) Set(text string) error {
	parsed, err := input.Duration(text)
	*d = duration(parsed)
	return err
}

func (d *duration) String() string { return time.Duration(*d).String() }
