package findings

import (
	"fmt"
	"strings"

	"namesrv/internal/util/shell"
	"namesrv/remoting/protocol"
)

// topicUpdate is a suggested "mqadmin updateTopic" for one broker. The command resets every setting that it omits,
// except for the attributes of a topic that the broker already has.
type topicUpdate struct {
	NameServers string
	Address     string // of the master
	Topic       string
	Queue       Queue // the settings to apply; if Perm is 0, mqadmin makes the topic readable and writable
}

// Bits of a topic's system flag.
const flagUnit, flagUnitSub = 1, 2

// UpdateTopicCommand returns the "mqadmin updateTopic" that gives a topic the settings q on the master at an address.
func UpdateTopicCommand(nameServers, address, topic string, q Queue) string {
	return topicUpdate{NameServers: nameServers, Address: address, Topic: topic, Queue: q}.Command()
}

// Command returns the shell command. It belongs in a comment if caveat returns a text.
func (u topicUpdate) Command() string {
	q := u.Queue
	command := fmt.Sprintf("mqadmin updateTopic %s %s %s -r %d -w %d",
		shell.Option("-n", u.NameServers), shell.Option("-b", u.Address), shell.Option("-t", u.Topic), q.Read, q.Write)
	switch t := q.Traits.Type; {
	case t == protocol.TypeUnknown:
		command += " -a +message.type=TYPE"
	case t.IsSet(): // mqadmin 4.9 has no such option
		command += " -a +message.type=" + t.String()
	}
	if q.Traits.Order == protocol.OrderUnknown {
		command += " -o ORDER"
	} else {
		command += fmt.Sprintf(" -o %t", q.isOrdered())
	}
	if q.SysFlag&flagUnit != 0 {
		command += " -u true"
	}
	if q.SysFlag&flagUnitSub != 0 {
		command += " -s true"
	}
	if q.Perm != 0 {
		command += fmt.Sprintf(" -p %d", q.Perm)
	}
	return command
}

// caveat says why the command must not be pasted as it is, or returns "".
func (u topicUpdate) caveat() string {
	var unknown, caveats []string
	if u.Queue.Traits.Type == protocol.TypeUnknown {
		unknown = append(unknown, "message type (TYPE)")
	}
	if u.Queue.Traits.Order == protocol.OrderUnknown {
		unknown = append(unknown, "order flag (ORDER)")
	}
	if len(unknown) > 0 {
		caveats = append(caveats, fmt.Sprintf("topic %s has an unknown %s: fill in the command below from "+
			"config/topics.json on a broker that has the topic",
			shell.Word(u.Topic), joinNames(unknown)))
	}
	if u.Queue.isOrdered() {
		caveats = append(caveats, fmt.Sprintf(
			"-o true also rewrites the order configuration of %s, which can remap sharding keys to other queues", shell.Word(u.Topic)))
	}
	return strings.Join(caveats, "; ")
}

// step returns the command for Finding.Fix, as a comment unless it is safe to paste.
func (u topicUpdate) step() string {
	if u.caveat() == "" {
		return u.Command()
	}
	return u.manualStep("then run")
}

// manualStep returns the command as a comment, after the condition under which to run it.
func (u topicUpdate) manualStep(condition string) string {
	step := byHand("%s: %s", condition, u.Command())
	if caveat := u.caveat(); caveat != "" {
		return byHand("%s", caveat) + "\n" + step
	}
	return step
}

// topicUpdate returns the update that gives a topic the settings q on the master of g.
func (in *Input) topicUpdate(g *Group, topic string, q Queue) topicUpdate {
	return topicUpdate{NameServers: in.ClientAddresses(), Address: g.master().Address, Topic: topic, Queue: q}
}
