package nameserver

import (
	"context"
	"errors"
	"fmt"

	"namesrv/fsm"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// This method answers BROKER_HEARTBEAT. A heartbeat of an unregistered broker succeeds, too, and has no effect.
func (h *registrationHandlers) heartbeat(_ context.Context, _ *remoting.Conn, req *protocol.Command) *protocol.Command {
	if _, err := brokerKeyOf(req); err != nil {
		return failure(err.Error())
	}
	return success
}

// heartbeatInline answers BROKER_HEARTBEAT on the goroutine that reads the connection, so that heartbeats never wait for
// other requests.
func (h *registrationHandlers) heartbeatInline(c *remoting.Conn, req *protocol.Command) (*protocol.Command, bool) {
	if h.admission.isLate(requestLimit) {
		return failure(remarkStale), true
	}
	return h.heartbeat(context.Background(), c, req), true
}

// recordArrival stores that a broker is alive. It must be called as soon as a request of the broker is read, because a
// busy server may refuse the request, or handle it only after the broker's timeout.
func (h *registrationHandlers) recordArrival(c *remoting.Conn, req *protocol.Command) {
	if h.admission.isLate(requestLimit) {
		return
	}
	if _, given := req.Field("brokerId"); given && req.Code == protocol.BrokerHeartbeat {
		h.sessions.replicas.Heard(c, req)
	}
	key, err := brokerKeyOf(req)
	switch {
	case err != nil:
	case req.Code == protocol.RegisterBroker:
		h.sessions.recordRegistration(key, c, req.Version)
	default:
		h.sessions.recordRequest(key, c, req.Version)
	}
}

var errNoBroker = errors.New("clusterName, brokerName and brokerAddr are needed")

// brokerKeyOf returns the key of the broker that a request header names. The tables contain the broker under this key.
func brokerKeyOf(req *protocol.Command) (string, error) {
	cluster, broker, addr := req.ExtFields["clusterName"], req.ExtFields["brokerName"], req.ExtFields["brokerAddr"]
	if cluster == "" || broker == "" || addr == "" {
		return "", errNoBroker
	}
	if err := checkNames(req, "clusterName", "brokerName", "brokerAddr"); err != nil {
		return "", err
	}
	return fsm.Key(cluster, broker, addr), nil
}

// maxDataVersion is the maximum size of the body of QUERY_DATA_VERSION, in bytes. Brokers send less than 100.
const maxDataVersion = 4 << 10

// queryDataVersion answers QUERY_DATA_VERSION, with which a broker asks whether it must register its topics again.
func (h *registrationHandlers) queryDataVersion(ctx context.Context, conn *remoting.Conn, req *protocol.Command) *protocol.Command {
	key, err := brokerKeyOf(req)
	if err != nil {
		return failure(err.Error())
	}
	if len(req.Body) > maxDataVersion {
		return failure(fmt.Sprintf("the data version has %d bytes and may have %d", len(req.Body), maxDataVersion))
	}
	var asked protocol.DataVersion
	given := len(req.Body) > 0 && string(req.Body) != "null"
	if given {
		if asked, err = protocol.ParseDataVersion(req.Body); err != nil {
			return failure(err.Error())
		}
	}
	if req.OneWay() {
		return nil // the sender expects no answer, and recordArrival has already recorded the sign of life
	}
	mustLog, err := h.renewAndReadIndex(ctx, key)
	if err != nil {
		return refusalFor(req, failureOf(err))
	}
	h.sessions.recordRequest(key, conn, req.Version) // this peer may only now have learned that the broker has registered at another one
	c := versionChanged()
	live := h.tables.State().LiveByKey(key)
	if live == nil {
		return c
	}
	c.Body = live.DataVersion.AppendJSON(nil)
	if !mustLog && given && live.DataVersion == asked {
		c.ExtFields["changed"] = "false"
	}
	return c
}
