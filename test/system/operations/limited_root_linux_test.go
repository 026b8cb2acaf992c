//go:build system || long

package operations

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"namesrv/test/system/harness"
)

// TestRootInUserNamespace maps IDs like a rootless container: root is an ordinary user of the host, and the other IDs
// come from a range that this user cannot access. Directories of the host's other users seem to belong to nobody.
func TestRootInUserNamespace(t *testing.T) {
	s := prepareService(t, harness.Binary(t))
	ids := []syscall.SysProcIDMap{{HostID: 1000, Size: 1}, {ContainerID: 1, HostID: 100001, Size: 65535}}
	inside := func(program string, args ...string) *exec.Cmd {
		cmd := exec.Command(program, args...)
		cmd.Dir, cmd.SysProcAttr = s.dir, &syscall.SysProcAttr{
			Cloneflags: syscall.CLONE_NEWUSER, UidMappings: ids, GidMappings: ids,
			Credential: &syscall.Credential{NoSetGroups: true},
		}
		return cmd
	}
	if err := inside("true").Run(); err != nil {
		harness.NeedFault(t, fmt.Errorf("%w: create a user namespace: %w", harness.ErrUnable, err))
	}
	for dir, tt := range map[string]struct{ install, want string }{
		"unmapped-user":  {"-m 777", "1000:1000"},
		"unmapped-group": {"-o 1000 -g 50", "1000:1000"},
		"sticky":         {"-o 110001 -g 110001 -m 1777", "1000:1000"},
		"server":         {"-o 110001 -g 110001 -m 700", "110001:110001"},
		"nobody":         {"-o 165534 -g 165534 -m 700", "165534:165534"},
	} {
		t.Run(dir, func(t *testing.T) {
			s.asRoot(t, "install -d "+tt.install+" "+dir)
			secret := filepath.Join(dir, "secret")
			if out, err := inside("./namesrv", "cluster", "secret", secret).CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			s.asRoot(t, "stat -c %u:%g "+secret+" | tee /dev/stderr | grep -qx "+tt.want)
		})
	}
}

// TestRootWithOnlyChown has a server that could give its files to the owner of its volume, but not use them afterwards.
func TestRootWithOnlyChown(t *testing.T) {
	s := prepareService(t, harness.Binary(t))
	s.asRoot(t, "chmod 777 home home/data")
	s.SetBinary(harness.WriteProgram(t, "limited",
		"#!/bin/sh\nexec setpriv --inh-caps -all --bounding-set -all,+chown "+s.dir+`/namesrv "$@"`))
	s.storeData(t)
	s.checkData(t)
}
