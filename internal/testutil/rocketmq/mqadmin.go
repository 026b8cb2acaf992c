package rocketmq

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// shortJVM contains JVM options for programs that run only for some seconds, such as mqadmin. Their start is faster
// with these options.
var shortJVM = []string{"-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"}

// MQAdmin runs one command of mqadmin, for example MQAdmin(ctx, Default, "clusterList", "-n", addr), and returns its
// output. This takes 1–3 seconds. The exit code of mqadmin is 0 even if the command fails, so the caller must check the
// output.
func MQAdmin(ctx context.Context, v Version, args ...string) (string, error) {
	return MQAdminWithKey(ctx, v, Key{}, args...)
}

// MQAdminWithKey is like [MQAdmin], but mqadmin signs its requests unless the key is empty.
func MQAdminWithKey(ctx context.Context, v Version, key Key, args ...string) (string, error) {
	var tools string
	if key != (Key{}) {
		tools = fmt.Sprintf("accessKey: %q\nsecretKey: %q\n", key.Name, key.Secret)
	}
	return MQAdminWithTools(ctx, v, tools, args...)
}

// MQAdminWithTools is like [MQAdmin], but gives mqadmin a file conf/tools.yml with the given text, unless it is empty.
func MQAdminWithTools(ctx context.Context, v Version, tools string, args ...string) (string, error) {
	dir, err := os.MkdirTemp("", "mqadmin-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(dir)
	p := program{
		version: v, name: "mqadmin " + args[0], dir: dir, class: "org.apache.rocketmq.tools.command.MQAdminStartup",
		jvm: shortJVM, args: args, quiet: true,
	}
	if tools != "" {
		if err := os.Mkdir(p.conf(), 0o755); err != nil {
			return "", err
		}
		if err := os.WriteFile(filepath.Join(p.conf(), "tools.yml"), []byte(tools), 0o600); err != nil {
			return "", err
		}
	}
	return p.run(ctx)
}

// AdminCommand is one command for [MQAdminBatch].
type AdminCommand struct {
	Args  []string
	Limit time.Duration // time after which the command is interrupted; 0 means 30 s
}

const (
	adminLimit = 30 * time.Second
	adminEnd   = "\n\x01\n" // separator that AdminBatch.java prints after the output of each command
)

// MQAdminBatch runs several commands of mqadmin in one JVM, and returns the output of each command. The arguments
// must not contain tabs or line breaks.
func MQAdminBatch(ctx context.Context, commands []AdminCommand) ([]string, error) {
	dir, err := os.MkdirTemp("", "mqadmin-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	source, err := writeSource(dir, "AdminBatch.java")
	if err != nil {
		return nil, err
	}
	var lines strings.Builder
	for _, c := range commands {
		fmt.Fprintf(&lines, "%d\t%s\n", cmp.Or(c.Limit, adminLimit).Milliseconds(), strings.Join(c.Args, "\t"))
	}
	file := filepath.Join(dir, "commands")
	if err := os.WriteFile(file, []byte(lines.String()), 0o644); err != nil {
		return nil, err
	}
	out, err := program{
		version: Default, name: "mqadmin", dir: dir, class: source, jvm: shortJVM, args: []string{file}, quiet: true,
	}.run(ctx)
	responses := strings.Split(out, adminEnd)
	if err == nil && len(responses) <= len(commands) {
		err = fmt.Errorf("mqadmin exited during the command %v", commands[len(responses)-1].Args)
	}
	if err != nil {
		return responses, err
	}
	return responses[:len(commands)], nil
}
