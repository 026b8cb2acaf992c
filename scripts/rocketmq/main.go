package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"namesrv/internal/input"
	"namesrv/internal/rocketmq"
)

// registerLimit is how long a started broker may need to register with all name servers.
const registerLimit = time.Minute

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, os.Args[1:])
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string) error {
	switch {
	case len(args) >= 2 && args[0] == "admin":
		out, err := rocketmq.MQAdmin(ctx, rocketmq.V550, args[1:]...)
		fmt.Print(out)
		return err
	case len(args) >= 2 && !strings.Contains(args[1], ":"): // such as --help
	case len(args) == 2 && args[0] == "broker":
		return runBroker(ctx, input.List(args[1]), "broker-a")
	case len(args) == 3 && args[0] == "broker":
		return runBroker(ctx, input.List(args[1]), args[2])
	}
	return errors.New("usage: scripts/mqbroker NAMESERVERS [NAME], or scripts/mqadmin COMMAND [OPTION...]")
}

// runBroker runs a broker on a free port of 127.0.0.1 until ctx ends, and then deletes its messages.
func runBroker(ctx context.Context, nameServers []string, name string) error {
	dir, err := os.MkdirTemp("", "mqbroker-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	fmt.Printf("starting %s; the first start downloads RocketMQ %s\n", name, rocketmq.V550)
	broker, err := rocketmq.StartBroker(ctx, rocketmq.BrokerConfig{Name: name, Dir: dir, NameServers: nameServers})
	if err != nil {
		return err
	}
	defer broker.Stop()
	waiting, cancel := context.WithTimeout(ctx, registerLimit)
	defer cancel()
	if err := broker.AwaitRegistered(waiting, nameServers...); err != nil {
		return fmt.Errorf("%w; does the name server run, and does namesrv doctor name a refusal?", err)
	}
	fmt.Printf("%s is ready at %s; Ctrl+C stops it and deletes its messages\n", name, broker.Addr)
	<-ctx.Done()
	fmt.Printf("stopping %s\n", name)
	return nil
}
