package clientcheck

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"namesrv/internal/util/sysio"
	"namesrv/remoting/protocol"
)

// except gives another response to one kind of request.
func (h handler) except(code protocol.Code, response protocol.Command) handler {
	return func(request *protocol.Command) (*protocol.Command, error) {
		if request.Code == code {
			return &response, nil
		}
		return h(request)
	}
}

func withDisk(ratio, settings string) handler {
	return brokerWith(settings, "orders").except(protocol.GetBrokerRuntimeInfo,
		protocol.Command{Body: fmt.Appendf(nil, `{"table":{"commitLogDiskRatio":%q}}`, ratio)})
}

func (h handler) orderedAs(conf string) handler {
	return func(request *protocol.Command) (*protocol.Command, error) {
		response, err := h(request)
		response.Body = fmt.Appendf(nil, `{"orderTopicConf":%q,%s`, conf, response.Body[1:])
		return response, err
	}
}

// TestSeverity has the variants that TestCheckAgreesWithJava, a system test, omits or runs only in the long tier.
func TestSeverity(t *testing.T) {
	type hosts = map[string]handler
	a, b, orphan := groupAt("a", "a:1"), groupAt("b", "b:1"), groupAt("b", "slave:1")
	orphan.Addrs[0].ID = 1
	one, two := nameServer(open, a), nameServer(open, a, b)
	proxy := one.except(protocol.GetBrokerClusterInfo, protocol.Command{Code: protocol.RequestCodeNotSupported})
	isolated := one.except(protocol.GetBrokerClusterInfo, protocol.Command{Body: []byte("{}"), Remark: protocol.RemarkIsolated})
	oldACL := brokerWith("").except(protocol.GetBrokerConfig,
		protocol.Command{Code: protocol.SystemError, Remark: "AclException: No acl config for app, org.apache"})
	full, readOnly := withDisk("0.96", ""), brokerWith("brokerPermission=4", "orders")
	for name, tt := range map[string]struct {
		hosts  hosts
		topics string
		want   Status // the worst one
		says   string
	}{
		"full disk":          {hosts{"a:1": full}, "orders", Failed, "96% full"},
		"all disks full":     {hosts{"a:1": full}, "", Failed, "no broker accepts"},
		"nearly full":        {hosts{"a:1": withDisk("0.9", "")}, "orders", Warning, "below 85%"},
		"low limit":          {hosts{"a:1": withDisk("0.6", "diskSpaceWarningLevelRatio=50")}, "orders", Failed, "exceeds 50%"},
		"limit is capped":    {hosts{"a:1": withDisk("0.96", "diskSpaceWarningLevelRatio=99")}, "orders", Failed, "exceeds 90%"},
		"one of two full":    {hosts{"ns:1": two, "a:1": full}, "orders", Warning, "96% full"},
		"ordered, one full":  {hosts{"ns:1": two.orderedAs("a:8;b:8"), "a:1": full}, "orders", Failed, "96% full"},
		"ordered, read-only": {hosts{"ns:1": two.orderedAs("a:8;b:8"), "a:1": readOnly}, "orders", Failed, "brokerPermission"},
		"invalid order":      {hosts{"ns:1": two.orderedAs("a:8,b:8")}, "orders", Failed, "is malformed"},
		"read-only fleet":    {hosts{"a:1": readOnly}, "", Failed, "brokerPermission"},
		"only a slave":       {hosts{"ns:1": nameServer(open, a, orphan), "slave:1": brokerWith("")}, "orders", Warning, "no master"},
		"last slave is dead": {hosts{"ns:1": nameServer(open, a, orphan)}, "orders", Failed, "slave:1 does not respond"},
		"proxy":              {hosts{"ns:1": proxy}, "orders", Passed, "proxy ns:1"},
		"proxy, no topics":   {hosts{"ns:1": proxy}, "", Passed, "name the topics"},
		"isolated":           {hosts{"ns:1": isolated}, "orders", Warning, "isolated"},
		"ACL 1.0":            {hosts{"a:1": oldACL}, "orders", Failed, "key: No acl config for app"},
		"namespace":          {nil, "carts", Failed, "NAMESPACE%carts"},
		"comment in address": {hosts{"ns:1": nameServer(open, groupAt("a", "a # x:1"))}, "", Failed, "contains a comment"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := &network{hosts: hosts{"ns:1": one, "a:1": withDisk("0.5", ""), "b:1": withDisk("0.5", "")}}
				maps.Copy(n.hosts, tt.hosts)
				results, got := Run(t.Context(), configFor(t, "ns:1", tt.topics, n)), Passed
				for _, status := range []Status{Warning, Failed} {
					if slices.ContainsFunc(results, func(r Result) bool { return r.Status == status }) {
						got = status
					}
				}
				if got != tt.want || !strings.Contains(fmt.Sprint(results), tt.says) {
					t.Errorf("got %s, want %s and %q: %+v", got, tt.want, tt.says, results)
				}
			})
		})
	}
}

func TestLoopbackIsNoFloatingIP(t *testing.T) {
	n := &network{hosts: map[string]handler{"localhost:1": failing(&net.OpError{Op: "dial", Err: sysio.ECONNREFUSED})}}
	if r := Run(t.Context(), configFor(t, "localhost:1", "", n))[0]; !isFailed(r) || strings.Contains(r.Advice, "keepalived") {
		t.Errorf("got %+v", r)
	}
}

type dualStack struct {
	sysio.Network
	dialed []string
}

func (*dualStack) LookupNetIP(context.Context, string, string) ([]netip.Addr, error) {
	return []netip.Addr{netip.IPv6Loopback(), netip.MustParseAddr("::ffff:127.0.0.2"), netip.MustParseAddr("127.0.0.3")}, nil
}

func (d *dualStack) Dial(_ context.Context, addr string) (net.Conn, error) {
	d.dialed = append(d.dialed, addr)
	return nil, sysio.ECONNREFUSED
}

func TestOnlyFirstIPv4AddressIsDialed(t *testing.T) {
	d := new(dualStack)
	if _, err := (&Network{Network: d}).Dial(t.Context(), "ns:1"); err == nil || !slices.Equal(d.dialed, []string{"127.0.0.2:1"}) {
		t.Errorf("dialed %v: %v", d.dialed, err)
	}
}
