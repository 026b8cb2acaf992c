package simulator

import (
	"fmt"
	"strings"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// What a broker answers at its own port.

// Requests that a broker answers.
const codeConfig, codeMinIDChanged, codeEpochs, codeRoleChanged = 26, 905, 1007, 1008

// otherSettings makes the configuration larger than a packet. A real one has 14.5 KB.
var otherSettings = strings.Repeat("setting=value\n", 120)

func (g *group) delay() time.Duration { return time.Duration(g.DelayMS) * time.Millisecond }

// canCommand reports whether a group's brokers accept requests from every peer.
func (w *world) canCommand(g *group) bool {
	return !g.Firewalled && !g.HasOldACL && (w.HasKey || !g.ChecksKeys)
}

// serve answers a request.
func (r *brokerRun) serve(f *rocketmq.Frame) *rocketmq.Frame {
	g := r.group
	if g.DelayMS > 0 {
		r.sleep(g.delay())
	}
	switch {
	case g.HasOldACL:
		r.note("logs an ACL error")
		return &rocketmq.Frame{Code: rocketmq.SystemError,
			Remark: "org.apache.rocketmq.acl.common.AclException: No accessKey is configured"}
	case g.ChecksKeys && f.Fields["Signature"] == "":
		return &rocketmq.Frame{Code: rocketmq.NoPermission, Remark: "username cannot be null"}
	case f.Code == codeConfig:
		return &rocketmq.Frame{Body: r.config()}
	case f.Code == codeMinIDChanged:
		r.minAddr = f.Fields["minBrokerAddr"]
		return new(rocketmq.Frame)
	case g.Mode != Controlled:
		return &rocketmq.Frame{Code: rocketmq.SystemError}
	case f.Code == codeEpochs:
		const body = `{"brokerName":%q,"epochList":[{"epoch":%d}],"maxOffset":%d}`
		return &rocketmq.Frame{Body: fmt.Appendf(nil, body, g, r.log.end().epoch, r.log.offset)}
	case f.Code == codeRoleChanged:
		r.obey(f)
		return new(rocketmq.Frame)
	}
	return &rocketmq.Frame{Code: rocketmq.NotSupported}
}

func (r *brokerRun) config() []byte {
	role, servers := "SLAVE", make([]string, len(r.group.knows))
	if r.role == 0 {
		role = "SYNC_MASTER"
	}
	for i, p := range r.group.knows {
		servers[i] = p.addr(clientPort).String()
	}
	const format = "brokerClusterName=%s\nbrokerName=%s\nbrokerId=%d\nbrokerRole=%s\nnamesrvAddr=%s\n%s"
	return fmt.Appendf(nil, format, cluster, r.group, r.role, role, strings.Join(servers, ";"), otherSettings)
}
