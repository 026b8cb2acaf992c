package rocketmq

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"namesrv/internal/testutil/process"
)

// BrokerConfig describes a broker. Name and Dir are required. NameServers is also required, unless Properties name an
// address server, from which the broker gets the addresses of the name servers.
type BrokerConfig struct {
	Version     Version  // RocketMQ release; "" means Default
	Name        string   // name of the broker group; a master and its slaves have the same name
	Cluster     string   // name of the RocketMQ cluster; "" means DefaultCluster
	ID          int      // broker ID within the broker group; 0 is the master
	NameServers []string // addresses of the name servers as HOST:PORT
	Dir         string   // folder for messages, configuration and logs of the broker
	Properties  []string // further lines KEY=VALUE for the broker's configuration file
	Topics      []string // topics that the broker has from the beginning, each with 8 queues
	Options     []string // further JVM options, such as -Dtls.enable=true
	Env         []string // further environment variables as NAME=VALUE
	Host        string   // IPv4 address that the broker registers (brokerIP1); "" means 127.0.0.1
	Port        int      // port for clients; 0 means a free one
	Netns       string   // path of the Linux network namespace in which the broker runs; "" means that of the caller
	Through     []string // command that runs the broker elsewhere, such as "kubectl exec POD --"; Stop and Kill then end only this command
	JavaDir     string   // directory of the java command; "" means that it is found through PATH
	CheckKeys   bool     // whether the broker refuses requests that are not signed with BrokerKey or NameServerKey; needs 5.5.0 or later
}

func (cfg BrokerConfig) host() string { return cmp.Or(cfg.Host, "127.0.0.1") }

// Broker is a running RocketMQ broker.
type Broker struct {
	Name string
	Addr string // address that the broker registers at name servers

	port int
	cfg  BrokerConfig
	proc *process.Process
}

// registerPoll is the time between two requests to a server that is not ready yet, or that does not list a new broker
// yet.
const registerPoll = 50 * time.Millisecond

// brokerJVM contains JVM options that limit the memory of a broker.
var brokerJVM = append([]string{"-Xms256m", "-Xmx512m", "-XX:MaxDirectMemorySize=256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"}, openOptions...)

// StartBroker starts a broker and waits until it prints that it is ready. A 5.x broker registers at some of its name
// servers only ten seconds later, see [Broker.AwaitRegistered].
func StartBroker(ctx context.Context, cfg BrokerConfig) (*Broker, error) {
	if cfg.Port != 0 {
		return startBroker(ctx, cfg, cfg.Port)
	}
	port, err := brokerPort()
	if err != nil {
		return nil, err
	}
	return startBroker(ctx, cfg, port)
}

// Restart starts a stopped broker again, with the same configuration, address and stored messages.
func (b *Broker) Restart(ctx context.Context) (*Broker, error) {
	return startBroker(ctx, b.cfg, b.port)
}

func startBroker(ctx context.Context, cfg BrokerConfig, port int) (*Broker, error) {
	if cfg.Version == "" {
		cfg.Version = Default
	}
	if cfg.Cluster == "" {
		cfg.Cluster = "DefaultCluster"
	}
	p := program{
		version: cfg.Version, name: "broker", dir: cfg.Dir, class: "org.apache.rocketmq.broker.BrokerStartup",
		jvm: slices.Concat(brokerJVM, cfg.Options), netns: cfg.Netns, through: cfg.Through, env: cfg.Env,
		javaDir: cfg.JavaDir,
	}
	file, err := p.writeProperties(brokerProperties(cfg, port)...)
	if err != nil {
		return nil, err
	}
	if err := writeTopics(cfg); err != nil {
		return nil, err
	}
	p.args = []string{"-c", file}
	proc, err := p.startService(ctx)
	if err != nil {
		return nil, err
	}
	return &Broker{Name: cfg.Name, Addr: fmt.Sprintf("%s:%d", cfg.host(), port), port: port, cfg: cfg, proc: proc}, nil
}

// brokerPort returns a free port P for a broker. The ports P-2 and P+1 are free, too, because the broker also listens
// on them: on P-2 for clients with the setting vipChannelEnabled, and on P+1 for its slaves, which copy its messages.
func brokerPort() (int, error) { return freePorts(-2, 0, 1) }

func brokerProperties(cfg BrokerConfig, port int) []string {
	store := filepath.Join(cfg.Dir, "store")
	if len(cfg.NameServers) > 0 {
		cfg.Properties = append([]string{"namesrvAddr=" + strings.Join(cfg.NameServers, ";")}, cfg.Properties...)
	}
	if cfg.CheckKeys {
		cfg.Properties = append(checkingProperties(), cfg.Properties...)
	}
	return slices.Concat([]string{
		"brokerClusterName=" + cfg.Cluster,
		"brokerName=" + cfg.Name,
		fmt.Sprintf("brokerId=%d", cfg.ID),
		"brokerIP1=" + cfg.host(),
		"brokerIP2=" + cfg.host(),
		fmt.Sprintf("listenPort=%d", port),
		"storePathRootDir=" + store,
		"storePathCommitLog=" + filepath.Join(store, "commitlog"),
		"mappedFileSizeCommitLog=67108864",
		"mappedFileSizeConsumeQueue=300000",
		"mappedFileSizeTimerLog=1048576",
		"timerWheelEnable=false",
		"autoCreateTopicEnable=true",
		"diskMaxUsedSpaceRatio=98",
		"waitTimeMillsInSendQueue=10000", // with the default of 200 ms, a broker on a busy machine refuses messages
		"osPageCacheBusyTimeOutMills=10000",
		// After its start, a 5.5.0 broker keeps one processor busy until this interval has passed. The default is 10 s.
		"transactionMetricFlushInterval=1000",
	}, cfg.Properties)
}

// writeTopics writes the file from which a new broker reads its topics. If the broker has started before, this file
// exists, and writeTopics does not change it.
func writeTopics(cfg BrokerConfig) error {
	if len(cfg.Topics) == 0 {
		return nil
	}
	file := filepath.Join(cfg.Dir, "store", "config", "topics.json")
	if _, err := os.Stat(file); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	return os.WriteFile(file, mustJSON(Registration{Topics: cfg.Topics}.topicTable()), 0o644)
}

// AwaitRegistered waits until all given name servers list the broker.
func (b *Broker) AwaitRegistered(ctx context.Context, nameServers ...string) error {
	tick := time.NewTicker(registerPoll)
	defer tick.Stop()
	for _, addr := range nameServers {
		for !b.knownAt(ctx, addr) {
			select {
			case <-tick.C:
			case <-b.proc.Done():
				return fmt.Errorf("broker %s: %w", b.Name, process.ErrExited)
			case <-ctx.Done():
				return fmt.Errorf("broker %s is not registered at %s: %w", b.Name, addr, ctx.Err())
			}
		}
	}
	return nil
}

func (b *Broker) knownAt(ctx context.Context, nameServer string) bool {
	response, err := Query(ctx, nameServer, &Frame{Code: CodeClusterInfo})
	return err == nil && bytes.Contains(response.Body, []byte(`"`+b.Addr+`"`))
}

// Stop ends the broker with SIGTERM. The broker then unregisters itself, which takes about ten seconds.
func (b *Broker) Stop() { b.proc.Stop(stopGrace) }

// Kill ends the broker with SIGKILL.
func (b *Broker) Kill() { b.proc.Kill() }

// Signal sends a signal to the broker. SIGSTOP pauses the broker, and SIGCONT resumes it.
func (b *Broker) Signal(sig syscall.Signal) error { return b.proc.Signal(sig) }

// Pid returns the process ID of the broker.
func (b *Broker) Pid() int { return b.proc.Pid() }
