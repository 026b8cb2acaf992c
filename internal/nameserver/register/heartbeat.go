package register

import (
	"context"
	"errors"
	"fmt"

	"namesrv/fsm"
	"namesrv/internal/nameserver/reply"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// Heartbeat answers BROKER_HEARTBEAT. A heartbeat of an unregistered broker succeeds, too, and has no effect.
func (h *Handlers) Heartbeat(_ context.Context, _ *remoting.Conn, req *protocol.Command) *protocol.Command {
	if _, err := brokerKeyOf(req); err != nil {
		return reply.Failure(err.Error())
	}
	return reply.Success
}

// HeartbeatInline answers BROKER_HEARTBEAT on the goroutine that reads the connection, so that heartbeats never wait for
// other requests.
func (h *Handlers) HeartbeatInline(c *remoting.Conn, req *protocol.Command) (*protocol.Command, bool) {
	if h.admission.IsLate(reply.RequestLimit) {
		return reply.Failure(reply.RemarkStale), true
	}
	return h.Heartbeat(context.Background(), c, req), true
}

// RecordArrival stores that a broker is alive. It must be called as soon as a request of the broker is read, because a
// busy server may refuse the request, or handle it only after the broker's timeout.
func (h *Handlers) RecordArrival(c *remoting.Conn, req *protocol.Command) {
	key, err := brokerKeyOf(req)
	if err == nil && req.Code == protocol.RegisterBroker {
		h.inventories.arrived(key, c, req.Opaque)
	}
	if h.admission.IsLate(reply.RequestLimit) {
		return
	}
	if _, given := req.Field("brokerId"); given && req.Code == protocol.BrokerHeartbeat {
		h.elections.Heartbeats.Seen(c, req, h.elections.Raft)
		if h.elections.Heartbeats.IsFromSuccessor(req) {
			return
		}
	}
	switch {
	case err != nil:
	case req.Code == protocol.RegisterBroker:
		h.sessions.RecordRegistration(key, c, req.Version)
	default:
		h.sessions.RecordRequest(key, c, req.Version)
	}
}

var errNoBroker = errors.New("clusterName, brokerName and brokerAddr are needed")

// brokerKeyOf returns the key of the broker that a request header names. The tables contain the broker under this key.
func brokerKeyOf(req *protocol.Command) (string, error) {
	cluster, broker, addr := req.ExtFields["clusterName"], req.ExtFields["brokerName"], req.ExtFields["brokerAddr"]
	if cluster == "" || broker == "" || addr == "" {
		return "", errNoBroker
	}
	if err := reply.CheckNames(req, "clusterName", "brokerName", "brokerAddr"); err != nil {
		return "", err
	}
	return fsm.Key(cluster, broker, addr), nil
}

// maxDataVersion is the maximum size of the body of QUERY_DATA_VERSION, in bytes. Brokers send less than 100.
const maxDataVersion = 4 << 10

// QueryDataVersionInline handles the one-way form of QUERY_DATA_VERSION, which never waits. Brokers with
// enableSlaveActingMaster send it to every peer once a second.
func (h *Handlers) QueryDataVersionInline(c *remoting.Conn, req *protocol.Command) (*protocol.Command, bool) {
	if !req.OneWay() {
		return nil, false
	}
	return h.QueryDataVersion(context.Background(), c, req), true
}

// QueryDataVersion answers QUERY_DATA_VERSION, with which a broker asks whether it must register its topics again.
func (h *Handlers) QueryDataVersion(ctx context.Context, conn *remoting.Conn, req *protocol.Command) *protocol.Command {
	key, err := brokerKeyOf(req)
	if err != nil {
		return reply.Failure(err.Error())
	}
	if len(req.Body) > maxDataVersion {
		return reply.Failure(fmt.Sprintf("the data version has %d bytes and may have %d", len(req.Body), maxDataVersion))
	}
	var queried protocol.DataVersion
	given := len(req.Body) > 0 && string(req.Body) != "null"
	if given {
		if queried, err = protocol.ParseDataVersion(req.Body); err != nil {
			return reply.Failure(err.Error())
		}
	}
	if req.OneWay() {
		return nil // the sender expects no response, and RecordArrival has already recorded the sign of life
	}
	mustLog, err := h.RenewAndReadIndex(ctx, key)
	if err != nil {
		return reply.RefusalFor(req, reply.FailureOf(err))
	}
	h.sessions.RecordRequest(key, conn, req.Version) // this peer may only now have learned that the broker has registered at another one
	c := reply.VersionChanged()
	registered := h.Tables.State().RegisteredByKey(key)
	if registered == nil {
		return c
	}
	version := h.repeats.skippedBy(key).VersionOf(registered)
	shown := version
	if given && queried.StateVersion == 0 && h.State().MasterRecord(registered.Broker) != nil {
		queried.StateVersion, shown.StateVersion = version.StateVersion, 0 // the broker does not know of fillEpoch
	}
	c.Body = shown.AppendJSON(nil)
	needsTable := given && h.inventories.requestsTable(key, conn, queried)
	isHidden := h.Tables.Overlay.State().RegisteredByKey(key) == nil // this peer removed it while isolated
	mustRegister := mustLog || needsTable || isHidden || isOutOfSyncSlave(h.State(), registered)
	if !mustRegister && given && version == queried {
		c.ExtFields["changed"] = "false"
	}
	return c
}

// isOutOfSyncSlave reports whether a slave of our controller is not copying its master. It learns the master's replication
// address only from the response to a registration, and its last one may have come before the master's.
func isOutOfSyncSlave(state *fsm.State, registered *fsm.RegisteredBroker) bool {
	record := state.MasterRecord(registered.Broker)
	return registered.ID != 0 && record != nil && record.HasVerified(registered.Addr) && !record.IsInSync(registered.ID)
}
