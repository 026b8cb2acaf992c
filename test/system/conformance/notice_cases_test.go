//go:build system || long

package conformance

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"time"
)

var noticeCases = []scenario{{"notices", exclusive, notices}}

// noticeLimit is how long to wait for the messages that tell brokers which member of their group now has the smallest
// broker ID. The Apache name server tries to send such a message for 300 ms at most.
const noticeLimit = 3 * time.Second

// getBrokerConfig is the code of a request that this name server sends to brokers, to find out which other name
// servers they use. The test ignores these requests, because the Apache name server does not send them.
const getBrokerConfig = 26

// listener is a simulated broker that receives the messages of the name server and answers none.
type listener struct {
	net.Listener
	name string
	seen chan seen
}

type seen struct {
	by string
	a  response
}

func (l *listener) run() {
	for {
		nc, err := l.Accept()
		if err != nil {
			return
		}
		go func() {
			defer nc.Close()
			for {
				a, err := readResponse(nc)
				if err != nil {
					return
				}
				if a.Code != getBrokerConfig {
					l.seen <- seen{l.name, a}
				}
			}
		}()
	}
}

func notices(r *run) {
	all := make(chan seen, 100)
	m := r.startListener(all, r.master("b").withActing("true"), "member0")
	s1 := r.startListener(all, m.as(1, ""), "member1")
	s2 := r.startListener(all, m.as(2, ""), "member2")
	await := func(label string, count int) { r.awaitNotices(label, all, count) }

	r.query("slave 2 comes while off", s2.register())
	r.query("slave 1 comes while off", s1.register())
	r.removeBroker("slave 1 leaves while off", s1)
	r.query("on", configure("notifyMinBrokerIdChanged=true"))
	r.query("slave 1 comes", s1.register())
	await("slave 2 hears of slave 1", 1)
	r.query("slave 1 again", s1.at(v(2)).register())
	r.query("master comes", m.register())
	await("slaves hear of the master", 2)
	r.removeBroker("slave 2 leaves", s2)
	r.query("slave 2 comes back", s2.register())
	r.removeBroker("master leaves", m)
	await("slaves hear of the loss", 2)
	r.removeBroker("slave 1 leaves", s1)
	await("slave 2 hears of the loss", 1)
	c := r.dial()
	r.queryOn(c, "slave 1 comes over a connection of its own", s1.register())
	await("slave 2 hears of slave 1 again", 1)
	c.close()
	await("slave 2 hears of the closed connection", 1)
	r.query("slave 2 takes id 1", s2.as(1, s2.addr).register())
	await("slave 2 alone hears of itself", 1)

	quietGroup := r.startListener(all, r.master("q").withActing("false"), "quiet0")
	quiet1 := r.startListener(all, quietGroup.as(1, ""), "quiet1")
	r.query("without acting: slave", quiet1.register())
	r.query("without acting: master", quietGroup.register())
	await("its slave hears of the master", 1)
	r.removeBroker("without acting: master leaves", quietGroup)
	r.query("the end: slave 2 back under its id", s2.register())
	r.query("the end: master comes", m.register())
	await("only the last is heard", 1)
	r.query("off", configure("notifyMinBrokerIdChanged=false"))
}

// startListener starts a listener for the messages that the name server sends to a broker. It returns a copy of the
// broker with the address of this listener. The recorded answers contain the given name instead of this address,
// because its port is random.
func (r *run) startListener(all chan seen, b broker, name string) broker {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		r.record("listen", err.Error())
		return b
	}
	r.closers = append(r.closers, func() { l.Close() })
	go (&listener{l, name, all}).run()
	b.addr = l.Addr().String()
	r.renames = append(r.renames, b.addr, "<"+name+">")
	return b
}

// awaitNotices waits for the given number of messages that the name server sends to brokers. It records them, sorted by
// the names of the brokers.
func (r *run) awaitNotices(label string, all chan seen, count int) {
	var got []string
	deadline := time.After(noticeLimit)
	for len(got) < count {
		select {
		case h := <-all:
			got = append(got, fmt.Sprintf("%s: code %d, fields %s, flag %d, remark %s, body %q", h.by, h.a.Code, fieldsText(h.a.Fields), h.a.Flag, remarkText(h.a.Remark), h.a.body))
			continue
		case <-deadline:
			got = append(got, "no notice")
		}
		break
	}
	slices.Sort(got)
	r.record(label, strings.Join(got, "\n"))
}
