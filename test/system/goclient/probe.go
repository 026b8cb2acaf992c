package goclient

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	client "github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/admin"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"
	"github.com/apache/rocketmq-client-go/v2/rlog"

	"namesrv/internal/testutil/process"
	"namesrv/internal/testutil/rocketmq"
)

const (
	probeArgument = "goclient-probe" // first argument of a child process that runs a probe
	probePause    = 250 * time.Millisecond
)

// StartProbe starts a [rocketmq.Probe] with the Go client. NameServers must be the URL of an address server, and Through
// is required. The client runs in a copy of the test program, whose TestMain must call [ProbeIfChild]. The caller must
// kill the process.
func StartProbe(p rocketmq.Probe) (*process.Process, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	args := slices.Concat(p.Through[1:], []string{self, probeArgument, p.NameServers, p.Topic})
	return process.Start(process.Config{Path: p.Through[0], Args: args, Dir: p.Dir})
}

// ProbeIfChild runs the client in a process that [StartProbe] has started, and returns only if the client cannot start.
// In other processes, it returns nil at once.
func ProbeIfChild() error {
	if len(os.Args) != 4 || os.Args[1] != probeArgument {
		return nil
	}
	rlog.SetLogLevel("fatal")
	nameServers, topic := primitive.NewHttpResolver("DEFAULT", os.Args[2]), os.Args[3]
	p, err := client.NewProducer(producer.WithNsResolver(nameServers), producer.WithGroupName("p-probe"))
	if err != nil {
		return err
	}
	if err := p.Start(); err != nil {
		return err
	}
	// A producer has no method for a look-up. The admin client uses the same code for routes, but asks the address server
	// only once.
	routes, err := admin.NewAdmin(admin.WithResolver(nameServers))
	if err != nil {
		return err
	}
	sender := Client{Producer: p}
	go repeat("send", func(int) error { return sender.Send(context.Background(), topic, "probe") })
	repeat("look-up", func(i int) error {
		queues, err := routes.FetchPublishMessageQueues(context.Background(), fmt.Sprint(topic, "-", i))
		if err == nil && len(queues) == 0 {
			return errors.New("no queues")
		}
		return err
	})
	return nil
}

// repeat makes attempts for ever, and prints their results.
func repeat(kind string, attempt func(i int) error) {
	for i := 0; ; i++ {
		result := "ok"
		if err := attempt(i); err != nil {
			result = strings.ReplaceAll(err.Error(), "\n", " ")
		}
		fmt.Println(kind, time.Now().UnixMilli(), result)
		time.Sleep(probePause)
	}
}
