package rocketmq

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"namesrv/internal/testutil/process"
)

// Proxy is a running RocketMQ proxy in cluster mode.
type Proxy struct {
	Addr string // address of the proxy, which clients use like the address of a name server
	GRPC string // address for clients that use gRPC

	proc *process.Process
}

// StartProxy starts the RocketMQ proxy and waits until it prints that it is ready. A broker of the RocketMQ
// cluster must already be registered. The given folder is for configuration and logs.
func StartProxy(ctx context.Context, cluster, dir string, nameServers ...string) (*Proxy, error) {
	var ports [2]int // ports for the remoting protocol and for gRPC
	for i := range ports {
		var err error
		if ports[i], err = FreePort(); err != nil {
			return nil, err
		}
	}
	file := filepath.Join(dir, "proxy.json")
	text, err := json.Marshal(map[string]any{
		"rocketMQClusterName": cluster, "namesrvAddr": strings.Join(nameServers, ";"), "localServeAddr": "127.0.0.1",
		"remotingListenPort": ports[0], "grpcServerPort": ports[1],
	})
	if err != nil {
		return nil, err
	}
	if err := os.WriteFile(file, text, 0o644); err != nil {
		return nil, err
	}
	proc, err := program{
		version: Default, name: "proxy", dir: dir, class: "org.apache.rocketmq.proxy.ProxyStartup", jars: FurtherArtifacts, quiet: true,
		jvm: brokerJVM, args: []string{"-pc", file}, ready: "startup successfully",
	}.startService(ctx)
	if err != nil {
		return nil, err
	}
	return &Proxy{Addr: fmt.Sprintf("127.0.0.1:%d", ports[0]), GRPC: fmt.Sprintf("127.0.0.1:%d", ports[1]), proc: proc}, nil
}

// Kill ends the proxy with SIGKILL.
func (p *Proxy) Kill() { p.proc.Kill() }
