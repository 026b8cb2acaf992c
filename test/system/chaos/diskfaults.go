package main

import (
	"errors"
	"time"

	"namesrv/test/system/harness"
)

const (
	fillDisk   = "fill the disk"
	freezeDisk = "freeze the disk"
)

const (
	diskSize = 2048 // in MiB
	// extraFreeze is added to the duration of a frozen disk. A peer leaves Raft when a write has taken 10 s, so that some
	// disks thaw before this moment and most after it.
	extraFreeze = 8 * time.Second
)

// mountDisks gives each peer a disk of its own. The caller must close the returned disks, also after an error.
func mountDisks(c *harness.Cluster) (map[*harness.Node]*harness.Disk, error) {
	disks := map[*harness.Node]*harness.Disk{}
	for _, n := range c.Nodes {
		d, err := harness.NewDisk(n, diskSize)
		if err != nil {
			return disks, err
		}
		disks[n] = d
	}
	return disks, nil
}

// breakDisks causes a fault on the disks of the given peers.
func (in *injector) breakDisks(victims []*harness.Node, fault func(*harness.Disk) (func() error, error)) (undo func() error, err error) {
	var repairs []func() error
	undo = func() (err error) {
		for _, repair := range repairs {
			err = errors.Join(err, repair())
		}
		return err
	}
	for _, n := range victims {
		if in.disks[n] == nil {
			in.note("  skipped: %s has no disk of its own", n.ID)
			continue
		}
		repair, err := fault(in.disks[n])
		if err != nil {
			return nil, errors.Join(err, undo())
		}
		repairs = append(repairs, repair)
	}
	return undo, nil
}
