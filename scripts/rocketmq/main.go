package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"namesrv/internal/testutil/rocketmq"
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

var errUsage = errors.New("usage: scripts/mqbroker NAMESERVERS [NAME] [-c FILE] [KEY=VALUE...], or scripts/mqadmin COMMAND [OPTION...]")

func run(ctx context.Context, args []string) error {
	if len(args) < 3 {
		return errUsage
	}
	if err := os.Chdir(args[0]); err != nil {
		return err
	}
	switch args[1] {
	case "admin":
		return runAdmin(ctx, args[2:])
	case "broker":
		return runBroker(ctx, args[2:])
	}
	return errUsage
}

// runAdmin runs a command of mqadmin with the user's tools.yml.
func runAdmin(ctx context.Context, args []string) error {
	var tools []byte
	if home := os.Getenv("ROCKETMQ_HOME"); home != "" {
		var err error
		tools, err = os.ReadFile(filepath.Join(home, "conf", "tools.yml"))
		if errors.Is(err, fs.ErrNotExist) {
			fmt.Fprintf(os.Stderr, "mqadmin does not sign its requests: %v\n", err)
		} else if err != nil {
			return err
		}
	}
	out, err := rocketmq.MQAdminWithTools(ctx, rocketmq.Default, string(tools), args...)
	fmt.Print(out)
	return err
}

// runBroker runs a broker until ctx ends, and then deletes its messages.
func runBroker(ctx context.Context, args []string) error {
	config, err := brokerConfig(args)
	if err != nil {
		return err
	}
	if config.Dir, err = os.MkdirTemp("", "mqbroker-"); err != nil {
		return err
	}
	defer os.RemoveAll(config.Dir)
	name := config.Name
	fmt.Printf("starting %s; the first start downloads RocketMQ %s\n", name, rocketmq.Default)
	broker, err := rocketmq.StartBroker(ctx, config)
	if err != nil {
		return err
	}
	defer broker.Stop()
	waiting, cancel := context.WithTimeout(ctx, registerLimit)
	defer cancel()
	results := make(chan error, len(config.NameServers))
	for _, addr := range config.NameServers {
		go func() { results <- broker.AwaitRegistered(waiting, addr) }()
	}
	if err := <-results; err != nil { // one name server is enough, because the others can be down
		return fmt.Errorf("%w; does the name server run, and does namesrv doctor name a refusal?", err)
	}
	fmt.Printf("%s is ready at %s; Ctrl+C stops it and deletes its messages\n", name, broker.Addr)
	<-ctx.Done()
	fmt.Printf("stopping %s\n", name)
	return nil
}
