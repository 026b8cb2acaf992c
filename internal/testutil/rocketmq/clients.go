package rocketmq

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	"namesrv/internal/testutil/process"
)

// aliONS is the npm package of the RocketMQ client for Node.
const aliONS = "ali-ons@3.12.0"

// Exchange describes a test of a RocketMQ client: the client sends messages to an existing topic and consumes them.
type Exchange struct {
	NameServers []string
	Topic       string
	Name        string   // unique text that is part of the names of the producer and consumer groups, and of each message
	Count       int      // number of messages
	Options     []string // JVM options, such as -Dtls.enable=true
}

func (e Exchange) args() []string {
	return []string{strings.Join(e.NameServers, ";"), e.Topic, e.Name, strconv.Itoa(e.Count)}
}

// MessagesInJava sends and consumes messages with the Java client, and returns the output of the client. It
// returns an error if not all messages were consumed.
func MessagesInJava(ctx context.Context, e Exchange) (string, error) {
	return program{version: Default, name: "Java client"}.exchange(ctx, "Messages.java", e)
}

// MessagesOverGRPC is like [MessagesInJava], but uses the gRPC client for Java. NameServers must contain [Proxy.GRPC],
// and the brokers need timerWheelEnable=true.
func MessagesOverGRPC(ctx context.Context, e Exchange) (string, error) {
	return program{version: Default, name: "gRPC client", jars: GRPCArtifacts}.exchange(ctx, "GrpcMessages.java", e)
}

// exchange runs one of the embedded Java source files with the arguments of e, and returns its output.
func (p program) exchange(ctx context.Context, file string, e Exchange) (string, error) {
	dir, err := os.MkdirTemp("", "messages-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(dir)
	source, err := writeSource(dir, file)
	if err != nil {
		return "", err
	}
	p.dir, p.class, p.args = dir, source, e.args()
	p.jvm, p.quiet = append(e.Options, shortJVM...), true
	return p.run(ctx)
}

// MessagesInNode sends and consumes messages with the Node client ali-ons, and returns the output of the client. It
// returns an error if not all messages were consumed.
func MessagesInNode(ctx context.Context, e Exchange) (string, error) {
	modules, err := AliONS(ctx)
	if err != nil {
		return "", err
	}
	dir, err := os.MkdirTemp("", "messages-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(dir)
	source, err := writeSource(dir, "messages.js")
	if err != nil {
		return "", err
	}
	proc, err := process.Start(process.Config{
		Path: "node",
		Args: append([]string{source}, e.args()...),
		Env:  []string{"NODE_PATH=" + filepath.Join(modules, "node_modules"), "HOME=" + dir},
		Dir:  dir,
	})
	if err != nil {
		return "", err
	}
	return await(ctx, proc, "Node client")
}

// AliONS returns the folder with the Node client ali-ons. It downloads the client with npm if it is not in the cache.
func AliONS(ctx context.Context) (string, error) {
	return cachedFolder(ctx, aliONS, func(ctx context.Context, tmp string) (string, error) {
		dir := filepath.Join(tmp, "node")
		if err := os.Mkdir(dir, 0o755); err != nil {
			return "", err
		}
		cmd := exec.CommandContext(ctx, "npm", "install", "--prefix", dir, "--no-save", "--no-audit", "--no-fund", "--ignore-scripts", aliONS)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			return "", fmt.Errorf("npm: %w: %s", err, tail(string(out), 5))
		}
		return dir, nil
	})
}
