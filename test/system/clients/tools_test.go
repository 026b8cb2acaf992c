//go:build system || long

package clients

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/google/go-cmp/cmp"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/goclient"
	"namesrv/test/system/harness"
)

// toolsTimeout is the time limit for all mqadmin commands together. It is long enough for a busy machine.
const toolsTimeout = 8 * time.Minute

// placeholders maps words in braces, such as {topic}, to the values that replace them in mqadmin commands.
type placeholders map[string]string

// prepareTools creates a topic with a message, a consumer, a producer and some files, because the mqadmin commands
// need them. It returns the values of the placeholders in these commands.
func prepareTools(t *testing.T, c *harness.Cluster, b *rocketmq.Broker) placeholders {
	topic := "tool-topic"
	harness.CreateTopic(t, b, topic)
	m := goclient.Start(t, topic, c.Clients()...)
	sent, err := m.Producer.SendSync(harness.Context(t, time.Minute), primitive.NewMessage(topic, []byte("a message")).WithKeys([]string{"tool-key"}))
	if err != nil {
		t.Fatal(err)
	}
	m.AwaitConsumed(t, []string{"a message"})
	files := t.TempDir()
	for name, text := range map[string]string{
		"topics.json": `[{"topicName":"listed-1","readQueueNums":4,"writeQueueNums":4,"perm":6},{"topicName":"listed-2","readQueueNums":4,"writeQueueNums":4,"perm":6}]`,
		"groups.json": `[{"groupName":"listed-group"}]`,
	} {
		if err := os.WriteFile(filepath.Join(files, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	id := m.ID
	return placeholders{
		"topic": topic, "cluster": "DefaultCluster", "broker": b.Name, "addr": b.Addr, "files": files,
		"id": sent.OffsetMsgID, "unique": sent.MsgID, "consumers": "c-" + id, "producers": "p-" + id,
	}
}

func (p placeholders) command(line, nameServers, side string) []string {
	args := strings.Fields(line)
	for i, arg := range args {
		arg = strings.ReplaceAll(arg, "{side}", side)
		for word, value := range p {
			arg = strings.ReplaceAll(arg, "{"+word+"}", value)
		}
		args[i] = arg
	}
	return append(args, "-n", nameServers)
}

// Values of the placeholder {side} in mqadmin commands. Each command runs with the Apache name server and with the
// tested cluster. If the command creates a topic, the placeholder gives this topic a different name in each run. Before
// the test compares the outputs, it replaces both values by the same text.
const (
	stockSide = "sideX"
	ourSide   = "sideY"
)

// maxRepeats is how often a command may be repeated. A difference between the name servers persists through all repeats.
const maxRepeats = 5

// compareTools runs every mqadmin command with the Apache name server and with a follower of the tested cluster, and
// compares the outputs. It repeats a command only if the broker may have affected the result, see [source].
func compareTools(t *testing.T, s *rocketmq.Stock, c *harness.Cluster, b *rocketmq.Broker) {
	p := prepareTools(t, c, b)
	_, followers := harness.Leader(t, c)
	var pairs []*pair
	for _, tool := range tools {
		ours := followers[0].Client
		if tool.all {
			ours = strings.Join(c.Clients(), ";")
		}
		pairs = append(pairs, &pair{tool: tool, commands: [2]rocketmq.AdminCommand{
			{Args: p.command(tool.line, s.Addr, stockSide), Limit: tool.limit},
			{Args: p.command(tool.line, ours, ourSide), Limit: tool.limit},
		}})
	}
	runPairs(t, pairs)
	names := slices.Concat([]string{b.Addr, b.Name, p["cluster"]},
		harness.Topics(t, s.Addr), harness.Topics(t, followers[0].Client))
	n := newNormalizer(append(c.Clients(), s.Addr), names)
	for range maxRepeats {
		again := inconclusive(pairs, n, b.Addr)
		for _, p := range again {
			t.Logf("repeating mqadmin %s (-stock +ours):\n%s", p.tool.line, p.diff(n))
		}
		runPairs(t, again)
	}
	equal := 0
	for _, p := range pairs {
		if diff := p.diff(n); diff != "" {
			t.Errorf("mqadmin %s (-stock +ours):\n%s\nstock:\n%s\nours:\n%s", p.tool.line, diff, p.out[0], p.out[1])
			continue
		}
		equal++
	}
	t.Logf("%d of %d commands print the same", equal, len(tools))
}

// inconclusive returns the pairs whose result may be due to the broker rather than to a name server.
func inconclusive(pairs []*pair, n normalizer, broker string) (again []*pair) {
	for _, p := range pairs {
		brokerMayDiffer := p.tool.output != fixed && p.diff(n) != ""
		if brokerMayDiffer || p.wasInterrupted(broker) {
			again = append(again, p)
		}
	}
	return again
}

// pair is one mqadmin command that runs twice: with the Apache name server and with the tested cluster.
type pair struct {
	tool     tool
	commands [2]rocketmq.AdminCommand // the command for the Apache name server, then the command for the tested cluster
	out      [2]string
}

// diff returns the difference between the two normalized outputs, or "" if there is none.
func (p *pair) diff(n normalizer) string {
	stock, ours := n.lines(p.tool, p.out[0]), n.lines(p.tool, p.out[1])
	if strings.HasPrefix(p.tool.line, "getNamesrvConfig") {
		ours = commonSettings(ours, stock)
	}
	return cmp.Diff(stock, ours)
}

// runPairs runs each mqadmin command with the Apache name server and with the tested cluster, and stores the outputs.
func runPairs(t *testing.T, pairs []*pair) {
	t.Helper()
	if len(pairs) == 0 {
		return
	}
	var commands []rocketmq.AdminCommand
	for _, p := range pairs {
		commands = append(commands, p.commands[:]...)
	}
	out, err := rocketmq.MQAdminBatch(harness.Context(t, toolsTimeout), commands)
	if err != nil {
		t.Fatal(err)
	}
	for i := range pairs {
		pairs[i].out = [2]string(out[2*i : 2*i+2])
	}
}

// wasInterrupted reports whether an mqadmin command lost its connection to the broker or got no response in time. Both
// happen on a busy machine and have nothing to do with the name server.
func (p *pair) wasInterrupted(broker string) bool {
	signs := []string{"RemotingSendRequestException: send request to </" + broker + "> failed", harness.TooSlow}
	if strings.HasPrefix(p.tool.line, "checkMsgSendRT") {
		signs = append(signs, " false ") // this command hides the exception, and only prints that a message was not sent
	}
	for _, text := range signs {
		if strings.Contains(p.out[0], text) || strings.Contains(p.out[1], text) {
			return true
		}
	}
	return false
}

// normalizer removes the parts of mqadmin outputs that always differ, such as addresses and times.
type normalizer struct {
	replacer *strings.Replacer
	names    map[string]bool // what mqadmin learns from a name server: clusters, brokers, their addresses, and topics
}

func newNormalizer(nameServers, names []string) normalizer {
	pairs := []string{stockSide, "SIDE", ourSide, "SIDE"}
	for _, addr := range nameServers {
		pairs = append(pairs, addr, "SERVER")
	}
	n := normalizer{strings.NewReplacer(pairs...), map[string]bool{}}
	n.names["false"] = true // the only sign of a failed send in the output of checkMsgSendRT
	for _, name := range names {
		name = n.replacer.Replace(name)
		n.names[name] = true
		n.names[strings.TrimPrefix(name, "%RETRY%")] = true // mqadmin finds consumer groups by their retry topics
	}
	return n
}

var (
	messageID = regexp.MustCompile(`[0-9A-F]{32,}`)
	timestamp = regexp.MustCompile(`[0-9]{4}-[0-9]{2}-[0-9]{2}[ #T][0-9]{2}:[0-9]{2}:[0-9]{2}([,.:][0-9]+)?`)
	millis    = regexp.MustCompile(`\b1[0-9]{12}\b`)
	word      = regexp.MustCompile(`[\w%.:-]+`)
	failure   = regexp.MustCompile(`\wException\b|CODE: |not exist`)
	servers   = regexp.MustCompile(`SERVER(, SERVER)+`)
	callFrame = regexp.MustCompile(`^(at |\.\.\. [0-9]+ more)`) // matches a line of a Java stack trace
)

// lines returns the sorted lines of an mqadmin output without addresses, IDs and times.
func (n normalizer) lines(tool tool, out string) []string {
	var lines []string
	for line := range strings.Lines(out) {
		line = n.replacer.Replace(strings.TrimSuffix(strings.Join(strings.Fields(line), " "), ","))
		line = timestamp.ReplaceAllString(messageID.ReplaceAllString(line, "ID"), "TIME")
		line = servers.ReplaceAllString(millis.ReplaceAllString(line, "TIME"), "SERVER")
		if callFrame.MatchString(line) {
			continue
		}
		if tool.output == live && !failure.MatchString(line) {
			line = n.namesIn(line)
		}
		if line != "" {
			lines = append(lines, line)
		}
	}
	slices.Sort(lines)
	// With several addresses, mqadmin prints a line for each peer. In live output, the number of lines varies.
	if tool.all || tool.output == live {
		lines = slices.Compact(lines)
	}
	return lines
}

// namesIn reduces a line to the names that come from the name server.
func (n normalizer) namesIn(line string) string {
	names := slices.DeleteFunc(word.FindAllString(line, -1), func(w string) bool { return !n.names[w] })
	return strings.Join(names, " ")
}

// hostSettings are settings whose values always differ between two servers on one machine, such as ports and paths.
var hostSettings = []string{"bindAddress", "configStorePath", "kvConfigPath", "listenPort", "rocketmqHome"}

// commonSettings returns the settings that both this name server and the Apache name server have. For hostSettings,
// which always differ, it returns the values of the Apache name server, so that the results can be equal.
func commonSettings(ours, stock []string) []string {
	value := map[string]string{}
	for _, line := range stock {
		key, _, _ := strings.Cut(line, " ")
		value[key] = line
	}
	var kept []string
	for _, line := range ours {
		key, _, _ := strings.Cut(line, " ")
		switch theirs, ok := value[key]; {
		case ok && slices.Contains(hostSettings, key):
			kept = append(kept, theirs)
		case ok:
			kept = append(kept, line)
		}
	}
	return kept
}
