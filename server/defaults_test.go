package server

import (
	"context"
	"net"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/internal/util/wait"
)

func TestLoggerAndStdoutAreOptional(t *testing.T) {
	port, err := rocketmq.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	cfg := newConfig(t, nil)
	cfg.Logger, cfg.Stdout, cfg.Listen.Port, cfg.Advertise.Port = nil, nil, port, port
	if err := Check(cfg); err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithTimeout(t.Context(), time.Minute)
	stopped := make(chan error, 1)
	go func() { stopped <- Run(ctx, cfg); stop() }()
	isListening := wait.Until(ctx, pollInterval, func() bool {
		c, err := net.Dial("tcp", cfg.Listen.String())
		return err == nil && c.Close() == nil
	})
	stop()
	if err := <-stopped; err != nil || !isListening {
		t.Errorf("Run returned %v; it accepted a client: %t", err, isListening)
	}
}
