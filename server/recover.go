package server

import (
	"github.com/hashicorp/go-hclog"

	"namesrv/cluster"
	"namesrv/cluster/disk"
	"namesrv/cluster/recovery"
	"namesrv/fsm"
	"namesrv/internal/format1"
	"namesrv/internal/nameserver/store"
)

// ErrRetired is the result of Run for a data directory that a recovery has replaced, that the majority contradicts, or
// that is a copy of a running member's.
var ErrRetired = cluster.ErrRetired

// Recovery describes a run of "namesrv recover". See [recovery.Config] for the fields.
type Recovery struct {
	DataDir, Advertise string
	Skip               []uint64
	OnlyLooks          bool
	Logger             hclog.Logger

	KnownLevel uint32 // see config.Config.KnownLevel
}

// Run makes a new cluster from the data directory of a stopped peer, and describes what it has found there. For a
// removed peer that waits to rejoin, it uses the data that was set aside.
func (r Recovery) Run() (recovery.Inspection, error) {
	cfg := recovery.Config{DataDir: r.DataDir, Advertise: r.Advertise, Skip: r.Skip, Applier: store.NewTables(), Describe: fsm.Describe, Logger: r.Logger}
	if r.KnownLevel != 0 {
		cfg.Applier = tablesAtLevel{store.NewTables(), r.KnownLevel, func(uint32) {}}
	}
	if r.OnlyLooks {
		if disk.ReadIdentity(r.DataDir).IsSetAside() {
			cfg.DataDir = disk.AsideDir(r.DataDir)
		}
		found, err := format1.Survey(cfg)
		found.DataDir = r.DataDir
		return found, err
	}
	if err := disk.TakeBack(r.DataDir, r.Logger); err != nil {
		return recovery.Inspection{}, err
	}
	return format1.Recover(cfg)
}
