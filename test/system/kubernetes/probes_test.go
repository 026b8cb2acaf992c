//go:build long

package kubernetes

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/process"
	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/goclient"
	"namesrv/test/system/harness"
)

func TestMain(m *testing.M) {
	if err := goclient.ProbeIfChild(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(m.Run())
}

// probe is a running [rocketmq.Probe].
type probe struct {
	name string
	*process.Process
}

// startProbes starts the three clients, and waits until each has sent a message and found a route. The inner ones get
// new pods, because the Go client would otherwise find a copy of the address server's last response on its disk.
func (l *lab) startProbes() (probes []probe) {
	t := l.t
	t.Helper()
	java := func(p rocketmq.Probe) (*process.Process, error) { return rocketmq.StartJavaProbe(t.Context(), p) }
	start := func(name string, run func(rocketmq.Probe) (*process.Process, error), nameServers string, through []string) {
		p, err := run(rocketmq.Probe{NameServers: nameServers, Topic: topic, Dir: l.folder(), Through: through})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(p.Kill)
		probes = append(probes, probe{name, p})
	}
	begin := time.Now()
	start("Java inside", java, peers, l.startPod("java"))
	start("Go inside", goclient.StartProbe, addressServer, l.startPod("go"))
	start("Java outside", java, fmt.Sprint(nodeHost, ":", outsidePort), l.outside())
	awaitSuccess(t, probes, begin)
	for _, p := range probes {
		t.Logf("first sends of %s: %v", p.name, p.count("send", begin))
	}
	return probes
}

func (l *lab) stopProbes(probes []probe) {
	l.t.Helper()
	for _, p := range probes {
		p.Kill()
	}
	l.run("kubectl delete pod java go")
}

// awaitSuccess waits until each client has sent a message and found a route after the given time.
func awaitSuccess(t *testing.T, probes []probe, after time.Time) {
	t.Helper()
	for _, p := range probes {
		for _, kind := range []string{"send", "look-up"} {
			harness.Eventually(t, 2*time.Minute, p.name+": a successful "+kind, func() error {
				select {
				case <-p.Done():
					t.Fatalf("%s has exited: %s", p.name, p.Stderr())
				default:
				}
				if c := p.count(kind, after); c.ok == 0 {
					return errors.New(c.String())
				}
				return nil
			})
		}
	}
}

// counts sums up the sends or the look-ups of a client.
type counts struct {
	ok, failed int
	inARow     int           // largest number of failures without a success between them
	gap        time.Duration // longest time between two successes
	lastError  string
}

func (c counts) String() string {
	text := fmt.Sprintf("%d ok, %d failed, at most %d in a row, longest gap %v", c.ok, c.failed, c.inARow, c.gap)
	if c.failed > 0 {
		text += "; last error: " + c.lastError
	}
	return text
}

// count sums up the attempts of a kind that have ended after the given time.
func (p probe) count(kind string, after time.Time) (c counts) {
	var lastSuccess time.Time
	row := 0
	for line := range strings.Lines(p.Stdout()) {
		fields := strings.SplitN(strings.TrimSpace(line), " ", 3)
		if len(fields) < 3 || fields[0] != kind || !strings.HasSuffix(line, "\n") {
			continue
		}
		millis, _ := strconv.ParseInt(fields[1], 10, 64) // a probe always prints a number
		at, ok := time.UnixMilli(millis), fields[2] == "ok"
		switch {
		case at.Before(after):
		case ok:
			c.ok, row = c.ok+1, 0
			if !lastSuccess.IsZero() {
				c.gap = max(c.gap, at.Sub(lastSuccess))
			}
		default:
			c.failed, row = c.failed+1, row+1
			c.inARow, c.lastError = max(c.inARow, row), at.Format(time.TimeOnly)+" "+fields[2]
		}
		if ok {
			lastSuccess = at
		}
	}
	return c
}

// check prints the counts since the given time. It fails the test if a send has failed, or a client has waited too long
// for a route. It returns the largest number of look-ups that have failed in a row.
func check(t *testing.T, what string, probes []probe, since time.Time) (inARow int) {
	t.Helper()
	awaitSuccess(t, probes, time.Now()) // an attempt that hangs has printed nothing yet
	t.Logf("%s, %s to %s:", what, since.Format(time.TimeOnly), time.Now().Format(time.TimeOnly))
	for _, p := range probes {
		sends, lookUps := p.count("send", since), p.count("look-up", since)
		t.Logf("  %-12s sends:    %v", p.name, sends)
		t.Logf("  %-12s look-ups: %v", p.name, lookUps)
		if sends.failed > 0 {
			t.Errorf("%s: %s could not send %d messages", what, p.name, sends.failed)
		}
		if lookUps.gap > maxGap {
			t.Errorf("%s: %s got no route for %v", what, p.name, lookUps.gap)
		}
		inARow = max(inARow, lookUps.inARow)
	}
	return inARow
}
