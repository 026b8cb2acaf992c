package rocketmq

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"time"

	"namesrv/internal/testutil/process"
)

// StockConfig describes a name server of Apache RocketMQ. Dir is required.
type StockConfig struct {
	Version    Version  // RocketMQ release; "" means Default
	Dir        string   // folder for configuration, logs and KV entries
	Host       string   // IPv4 address on which the name server listens; "" means 127.0.0.1
	Netns      string   // path of the Linux network namespace in which the name server runs; "" means that of the caller
	Heap       string   // maximum heap size of the JVM, such as "2g"; "" means 256m
	Properties []string // further lines KEY=VALUE for the configuration file
	Controller bool     // whether a controller runs in the same process, on a port of its own
}

// Stock is a running name server of Apache RocketMQ.
type Stock struct {
	Addr       string
	Controller string // address of the controller; empty if there is none

	program program
	proc    *process.Process
}

// StartStock starts the Apache name server on a free port and waits until it prints that it is ready. If the
// configuration includes a controller, StartStock also waits until the controller is ready.
func StartStock(ctx context.Context, cfg StockConfig) (*Stock, error) {
	port, err := FreePort()
	if err != nil {
		return nil, err
	}
	if cfg.Version == "" {
		cfg.Version = Default
	}
	if cfg.Heap == "" {
		cfg.Heap = "256m"
	}
	p := program{
		version: cfg.Version, name: "namesrv", dir: cfg.Dir, class: "org.apache.rocketmq.namesrv.NamesrvStartup",
		jvm: append([]string{"-Xms" + cfg.Heap, "-Xmx" + cfg.Heap}, openOptions...), netns: cfg.Netns,
	}
	host := cmp.Or(cfg.Host, "127.0.0.1")
	s := &Stock{Addr: fmt.Sprintf("%s:%d", host, port)}
	lines := append([]string{fmt.Sprintf("listenPort=%d", port), "bindAddress=" + host}, cfg.Properties...)
	if cfg.Controller {
		if s.Controller, err = FreeAddr(); err != nil {
			return nil, err
		}
		lines = append(lines, "enableControllerInNamesrv=true", "controllerDLegerGroup=group", "controllerDLegerSelfId=n0",
			"controllerDLegerPeers=n0-"+s.Controller, "controllerStorePath="+filepath.Join(cfg.Dir, "controller"), "mappedFileSize=16777216")
	}
	file, err := p.writeProperties(lines...)
	if err != nil {
		return nil, err
	}
	p.args = []string{"-c", file}
	s.program = p
	if err := s.Start(ctx); err != nil {
		return nil, err
	}
	return s, nil
}

// Start starts a stopped name server again, with the same addresses and files.
func (s *Stock) Start(ctx context.Context) error {
	proc, err := s.program.startService(ctx)
	if err != nil {
		return err
	}
	s.proc = proc
	if err := s.awaitController(ctx); err != nil {
		s.Kill()
		return err
	}
	return nil
}

// awaitController waits until the controller in the process of the name server has elected itself as the leader. It
// returns immediately if the name server runs without a controller.
func (s *Stock) awaitController(ctx context.Context) error {
	tick := time.NewTicker(registerPoll)
	defer tick.Stop()
	for s.Controller != "" {
		if response, err := Query(ctx, s.Controller, GroupMember{}.Request(CodeControllerMetadata)); err == nil && response.Fields["isLeader"] == "true" {
			break
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return fmt.Errorf("controller %s: %w", s.Controller, ctx.Err())
		}
	}
	return nil
}

// Pid returns the process ID of the name server's JVM.
func (s *Stock) Pid() int { return s.proc.Pid() }

// Stop ends the name server with SIGTERM, which takes some seconds.
func (s *Stock) Stop() { s.proc.Stop(stopGrace) }

// Kill ends the name server with SIGKILL.
func (s *Stock) Kill() { s.proc.Kill() }
