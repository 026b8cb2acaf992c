package server_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log"

	"namesrv/server"
	"namesrv/server/config"
)

// This example starts a single server with temporary data, waits until it accepts clients, and stops it.
func Example() {
	output, stdout := io.Pipe()
	cfg := &config.Config{NodeID: "ns1", BootstrapExpect: config.Standalone, Storage: config.Temporary, Stdout: stdout}
	cfg.Listen.Host, cfg.PeerListen.Host, cfg.AdminListen.Host = "127.0.0.1", "127.0.0.1", "127.0.0.1"
	cfg.Listen.Port = 0 // any free port; RocketMQ normally uses 9876
	cfg.Advertise, cfg.PeerAdvertise, cfg.AdminAdvertise = cfg.Listen, cfg.PeerListen, cfg.AdminListen

	ctx, stop := context.WithCancel(context.Background())
	go func() { stdout.CloseWithError(server.Run(ctx, cfg)) }()

	// The server prints its first line when it is ready.
	if _, err := bufio.NewReader(output).ReadString('\n'); err != nil {
		log.Fatal(err)
	}
	fmt.Println("ready")

	stop()
	if _, err := io.Copy(io.Discard, output); err != nil {
		log.Fatal(err)
	}
	fmt.Println("stopped")
	// Output:
	// ready
	// stopped
}
