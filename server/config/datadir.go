package config

import (
	"strconv"

	"namesrv/internal/util/files"
)

// SeparateDataDir returns the directory that replaces the default DataDir if that belongs to a server with another port.
func (c *Config) SeparateDataDir() string { return c.DataDir + "-" + strconv.Itoa(c.Listen.Port) }

// MayHaveData reports whether this server may have used DataDir before, so that it must not start in another place.
func (c *Config) MayHaveData() bool {
	if c.DataDir == "" { // the user has no home directory
		return false
	}
	return !files.IsKnownEmpty(c.DataDir) || !files.IsKnownEmpty(c.SeparateDataDir())
}
