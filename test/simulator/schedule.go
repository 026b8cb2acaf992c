package simulator

import (
	"fmt"
	"regexp"
	"strings"
	"time"
)

// Layout says which programs run where. The peers are called n0, n1 and so on, voters first, and n0 is the first leader. The
// groups are called a, b and so on, and their brokers a0, a1. Each host has the name of its first program.
type Layout struct {
	Voters, Replicas int
	Spares           int  // further peers, which are down until Grow; a sole voter then starts as a single server
	Sites            int  // peers and the brokers of a group are spread over them in turn; 0 means 1
	HasKey           bool // the peers sign their requests to brokers
	DeletesTopics    bool // deleteTopicWithBrokerRegistration
	NotifiesBrokers  bool // notifyMinBrokerIdChanged
	Groups           []Group

	RoundTripMS   int   // latency between sites
	WAN           bool  // --raft-profile wan
	WANReplicas   bool  // the same only for the peers that begin as replicas, even after a promotion
	SnapshotBytes int64 // size of the log between two snapshots; 0 is the product's default, which no run reaches

	OldPeers []string // the peers that begin with the feature level of the previous release
}

// size returns the number of peers.
func (l Layout) size() int { return l.Voters + l.Replicas + l.Spares }

// Group describes the brokers with one name.
type Group struct {
	Mode       Mode
	Slaves     int
	On         string // the peer on whose host the first broker runs; "" gives it a host of its own
	Knows      string // the only peer that the brokers know; "" means all
	ChecksKeys bool   // the brokers refuse requests without a signature
	Uses217    bool   // enableSingleTopicRegister
	Splits     bool   // enableSplitRegistration
	Release    string // of RocketMQ, which decides the data versions of split parts; "" means 5.5.1
	Uses904    bool   // compatibleWithOldNameSrv=false, for the mode Acting
	HasOldACL  bool   // the brokers reject every request with code 1, like ACL 1.0 with an unknown key
	Firewalled bool   // other hosts cannot connect to the brokers
	HasFIFO    bool   // the topic with the name of the group has the message type FIFO
	DelayMS    int    // time that the brokers take for each request

	Settings []Settings // by broker; those without an entry have the defaults
}

// Mode says how a group deals with the loss of its master.
type Mode int

// The modes of a group.
const (
	Plain      Mode = iota // the roles are fixed
	Acting                 // enableSlaveActingMaster: a heartbeat each second, and a timeout of 10 s
	Controlled             // enableControllerMode
)

// Schedule is one run. After its last step, it goes on until the deadlines of dead brokers have passed.
type Schedule struct {
	Seed uint64 // decides the delays of packets, and when brokers start and clients ask
	Layout
	Steps []Step
	Until float64 // seconds after which the run ends early; 0 means never
}

// Step is a fault or a change. It prints as the Go code that creates it.
type Step struct {
	kind       string
	args       []any
	at, length time.Duration
	do         func(*world) (undo func()) // undo is nil if the step has no end
}

func step(kind string, do func(*world) func(), args ...any) Step {
	return Step{kind: kind, args: args, do: do}
}

// action returns a step that takes its time in the background, and has nothing to undo.
func action(kind string, do func(*world), args ...any) Step {
	return step(kind, func(w *world) func() { w.spawn(func() { do(w) }); return nil }, args...)
}

// At sets when the step begins, in seconds since the start. The peers know the rhythm of the brokers after 75 s.
func (s Step) At(seconds float64) Step { s.at = duration(seconds); return s }

// For sets after how many seconds a fault ends. Without it, the fault stays.
func (s Step) For(seconds float64) Step { s.length = duration(seconds); return s }

func duration(seconds float64) time.Duration {
	return time.Duration(seconds * float64(time.Second)).Round(time.Millisecond)
}

func (s Step) String() string {
	args := make([]string, len(s.args))
	for i, arg := range s.args {
		args[i] = fmt.Sprintf("%#v", arg)
	}
	text := fmt.Sprintf("%s(%s).At(%.7g)", s.kind, strings.Join(args, ", "), s.at.Seconds())
	if s.length > 0 {
		text += fmt.Sprintf(".For(%.7g)", s.length.Seconds())
	}
	return text
}

// zeroField matches a struct field with its zero value in Go syntax.
var zeroField = regexp.MustCompile(`\w+:(0\b|""|false|\[\][\w.]+\(nil\))(, )?`)

// String returns the layout as Go code, without the fields that have their zero values.
func (l Layout) String() string {
	return strings.NewReplacer(
		"[]simulator.", "[]", "simulator.Group", "", "simulator.Settings", "", "simulator.", "",
		"Mode:1", "Mode:Acting", "Mode:2", "Mode:Controlled", ", }", "}",
	).Replace(zeroField.ReplaceAllString(fmt.Sprintf("%#v", l), ""))
}

// String returns the schedule as Go code.
func (s Schedule) String() string {
	var text strings.Builder
	fmt.Fprintf(&text, "Schedule{Seed: %d, Layout: %v, Until: %.7g, Steps: []Step{\n", s.Seed, s.Layout, s.Until)
	for _, step := range s.Steps {
		fmt.Fprintf(&text, "\t%v,\n", step)
	}
	return text.String() + "}}"
}
