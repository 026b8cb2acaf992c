package main

import (
	"strings"
	"testing"

	"namesrv/cmd/namesrv/internal/cliutil"
)

func TestHostFilesInContainer(t *testing.T) {
	t.Chdir(t.TempDir())
	if r := runProgram(t, "snapshot", "inspect", "host/file"); strings.Contains(r.stderr, "container") {
		t.Errorf("outside a container: %s", r.stderr)
	}
	original := runsInImage
	t.Cleanup(func() { runsInImage = original })
	runsInImage = func() bool { return true }
	for _, command := range []string{
		"access apply", "access test", "access import-keys --access-keys-file=keys", "cluster secret",
		"cluster import-secret --peer-secret-file=secret", "debug", "kv import", "snapshot inspect", "snapshot restore",
	} {
		runProgram(t, strings.Fields(command+" host/file")...).oneLine(t, cliutil.ExitFailed, "give - as FILE")
	}
	runProgram(t, "tls", "cert", "ns1", "--dir", "host").oneLine(t, cliutil.ExitFailed, "docker run")
}
