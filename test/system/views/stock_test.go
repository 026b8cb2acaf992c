//go:build long

package views

import (
	"regexp"
	"testing"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestOutsideFailsWithStock shows that the other tests need views. With the Apache name server and the same forwarded
// ports, the inner clients work, and the outside clients fail at the registered address of the broker.
func TestOutsideFailsWithStock(t *testing.T) {
	for _, v := range []rocketmq.Version{rocketmq.Default, rocketmq.V497} {
		t.Run(string(v), func(t *testing.T) {
			harness.NeedJava(t, rocketmq.Default, v)
			harness.ParallelJVMs(t)
			s := site{Site: harness.StartSite(t, 2)}
			stock, err := rocketmq.StartStock(harness.Context(t, limit), rocketmq.StockConfig{Dir: t.TempDir(), Host: s.Machine})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(stock.Kill)
			s.inside, s.outside = stock.Addr, s.Forward(t, nameServerPort, stock.Addr)
			config := s.broker(t, 0)
			config.Version, config.Env = v, declare(brokerPort)
			b := harness.StartBroker(t, config)
			s.Forward(t, brokerPort, b.Addr)

			outside := s.startOutside(t, v)
			checkChat(t, s.startInside(t, v))
			for _, c := range outside {
				if code, err := c.ExitCode(harness.Context(t, limit)); code != 1 || logLine.ReplaceAllString(c.Stdout(), "") != "" {
					t.Errorf("%s: exit code %d, %v, want 1 and no message: %s", c.name, code, err, c.Stdout())
				}
				harness.CheckWords(t, c.Stderr(), b.Addr)
			}
		})
	}
}

// logLine matches what the client of 4.9.7 prints by itself when it closes a connection.
var logLine = regexp.MustCompile(`.* INFO RocketmqRemoting - .*\n`)
