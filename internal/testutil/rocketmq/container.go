package rocketmq

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"namesrv/internal/testutil/process"
)

// Container is a running RocketMQ broker container. This is one process with several brokers, which share their
// connections to the name servers.
type Container struct {
	Addr    string    // address for requests that add or remove brokers
	Brokers []*Broker // brokers in the order of their configurations; Stop or Kill of one broker ends the whole process

	proc  *process.Process
	cfgs  []BrokerConfig
	files []string
}

// StartContainer starts a broker container and waits until it prints that it is ready. The brokers
// may not be registered yet, see [Broker.AwaitRegistered]. The caller need not set the fields Dir and NameServers in
// the configurations of the brokers.
func StartContainer(ctx context.Context, dir string, nameServers []string, brokers ...BrokerConfig) (*Container, error) {
	port, err := freePorts(-2, 0)
	if err != nil {
		return nil, err
	}
	c := &Container{Addr: fmt.Sprintf("127.0.0.1:%d", port), cfgs: brokers}
	for i := range c.cfgs {
		c.cfgs[i].Dir, c.cfgs[i].NameServers = filepath.Join(dir, c.cfgs[i].Name), nameServers
		if err := c.configure(c.cfgs[i]); err != nil {
			return nil, err
		}
	}
	p := program{
		version: Default, name: "container", dir: dir, class: "org.apache.rocketmq.container.BrokerContainerStartup",
		jvm: brokerJVM, jars: FurtherArtifacts, quiet: true, ready: "The broker container boot success",
	}
	file, err := p.writeProperties(
		fmt.Sprintf("listenPort=%d", port), "namesrvAddr="+strings.Join(nameServers, ";"), "brokerContainerIP=127.0.0.1",
		"brokerConfigPaths="+strings.Join(c.files, ":"))
	if err != nil {
		return nil, err
	}
	p.args = []string{"-c", file}
	if c.proc, err = p.startService(ctx); err != nil {
		return nil, err
	}
	for _, b := range c.Brokers {
		b.proc = c.proc
	}
	return c, nil
}

// configure chooses a port for a broker and writes its configuration file.
func (c *Container) configure(cfg BrokerConfig) error {
	port, err := brokerPort()
	if err != nil {
		return err
	}
	if err := os.MkdirAll(cfg.Dir, 0o755); err != nil {
		return err
	}
	file := filepath.Join(cfg.Dir, "broker.properties")
	c.files = append(c.files, file)
	c.Brokers = append(c.Brokers, &Broker{Name: cfg.Name, Addr: fmt.Sprintf("127.0.0.1:%d", port)})
	return os.WriteFile(file, []byte(strings.Join(brokerProperties(cfg, port), "\n")+"\n"), 0o644)
}

// Remove stops one broker of the container, like "mqadmin removeBroker". The broker is given by its index in c.Brokers.
func (c *Container) Remove(ctx context.Context, broker int) error {
	cfg := c.cfgs[broker]
	return c.query(ctx, CodeRemoveBroker, map[string]string{
		"brokerClusterName": cfg.Cluster, "brokerName": cfg.Name, "brokerId": strconv.Itoa(cfg.ID),
	})
}

// Add starts a removed broker again, like "mqadmin addBroker". The broker is given by its index in c.Brokers.
func (c *Container) Add(ctx context.Context, broker int) error {
	return c.query(ctx, CodeAddBroker, map[string]string{"configPath": c.files[broker]})
}

func (c *Container) query(ctx context.Context, code int, fields map[string]string) error {
	return ErrorOf(Query(ctx, c.Addr, &Frame{Code: code, Version: v550Ordinal, Fields: fields}))
}

// Kill ends the broker container with SIGKILL.
func (c *Container) Kill() { c.proc.Kill() }

// Output returns everything that the broker container has printed.
func (c *Container) Output() string { return c.proc.Stdout() + c.proc.Stderr() }
