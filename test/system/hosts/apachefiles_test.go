//go:build system || long

package hosts

import (
	"strings"
	"testing"

	"namesrv/test/system/harness"
)

// serve starts the server as mqnamesrv would be started, and returns when it is ready.
func serve(t *testing.T, h *harness.Host, properties string) (kill func()) {
	p := h.Start(t, h.Home, "exec namesrv server -c "+harness.WriteFile(t, "namesrv.conf", properties))
	if _, err := p.WaitLine(harness.Context(t, startLimit), "The Name Server boot success"); err != nil {
		t.Fatal(err)
	}
	return p.Kill
}

// TestTwoServersOnOneMachine promises that each server finds its data again, whichever starts first.
func TestTwoServersOnOneMachine(t *testing.T) {
	harness.Parallel(t)
	h := harness.StartHosts(t, "both")["both"]
	var kills []func()
	for _, port := range []string{"9876", "9886"} {
		kills = append(kills, serve(t, h, "listenPort="+port))
		harness.Put(t, h.Address+":"+port, "port", port)
	}
	if code, _ := h.Try(t, "namesrv status"); code != 0 {
		t.Error("the first server has lost its default HTTP port")
	}
	for _, kill := range kills {
		kill()
	}
	for _, port := range []string{"9886", "9876"} {
		serve(t, h, "listenPort="+port)
		if got := valueAt(t, h.Address+":"+port, "port"); !strings.Contains(got, port) {
			t.Errorf("the server at port %s has the value %q", port, got)
		}
	}
}

// TestSecondServerStartsFirst promises that the first server never gets an empty directory in place of its own.
func TestSecondServerStartsFirst(t *testing.T) {
	harness.Parallel(t)
	h := harness.StartHosts(t, "both")["both"]
	serve(t, h, "listenPort=9876")()
	serve(t, h, "listenPort=9886")
	if code, said := h.Try(t, "timeout 20 namesrv server 2>&1"); code != 1 || !strings.Contains(said, "--data-dir") {
		t.Errorf("exit code %d: %s", code, said)
	}
}

func TestClientsWantOurPorts(t *testing.T) {
	harness.Parallel(t)
	for name, h := range harness.StartHosts(t, "p9874", "p9875") {
		serve(t, h, "listenPort="+name[1:])
		harness.Put(t, h.Address+":"+name[1:], "key", "value")
	}
}
