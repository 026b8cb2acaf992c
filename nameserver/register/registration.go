package register

import (
	"bytes"
	"errors"
	"fmt"
	"hash/maphash"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unsafe"

	"namesrv/fsm"
	"namesrv/fsm/views"
	"namesrv/nameserver/answer"
	"namesrv/nameserver/presence"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// registration is one REGISTER_BROKER request while it is handled.
type registration struct {
	req    *protocol.Command
	who    brokerID
	from   *remoting.Conn
	digest uint64            // hash of the request, see digestOf
	reg    *fsm.Registration // decoded body; nil until registerBroker has decoded it
}

// brokerID identifies a broker by its cluster, name and address, and contains its numeric broker id.
type brokerID struct {
	cluster, broker, addr string
	id                    int64
}

// key returns the key of the broker in the tables.
func (b brokerID) key() string { return fsm.Key(b.cluster, b.broker, b.addr) }

// newRegistration checks the header of a request and the checksum of its body.
func (h *Handlers) newRegistration(c *remoting.Conn, req *protocol.Command) (*registration, error) {
	who, err := brokerIDOf(req)
	if err != nil {
		return nil, err
	}
	if err := protocol.CheckCRC(req.Body, req.ExtFields); err != nil {
		return nil, err
	}
	return &registration{req: req, who: who, from: c, digest: digestOf(req, h.Group.FeatureLevel(), h.hashSeed)}, nil
}

func (r *registration) comparisonWith(state *fsm.State) comparison {
	return comparison{digest: r.digest, basis: state.Basis(r.who.cluster, r.who.broker, r.who.addr)}
}

// isKnownUnchanged reports whether the same request was compared with the same tables before, and changed nothing.
func (h *Handlers) isKnownUnchanged(r *registration) bool {
	last := h.compared.get(r.who.key())
	return last.digest == r.digest && last == r.comparisonWith(h.State())
}

// preview returns the outcome that a decoded registration would have. If it would change nothing, preview remembers this
// for isKnownUnchanged.
func (h *Handlers) preview(r *registration) fsm.RegisterOutcome {
	state := h.State()
	outcome := state.Preview(r.reg)
	if outcome.IsUnchanged() {
		h.compared.set(r.who.key(), r.comparisonWith(state), state)
	}
	return outcome
}

// versionsEnd is how many bytes of a body digestOf searches for mappingDataVersion. Brokers write only their filter
// servers and their data version before this field. Searching a whole table takes much longer than hashing it.
const versionsEnd = MaxFilters + 1024

// digestOf hashes everything in a registration that a name server uses, and which rules apply to it. A repeated registration must have the same
// hash. Therefore digestOf leaves out the field mappingDataVersion, into which a 5.x broker writes the current time,
// and the checksum of the body, which changes with this field.
func digestOf(req *protocol.Command, featureLevel uint32, seed maphash.Seed) uint64 {
	var h maphash.Hash
	h.SetSeed(seed)
	add := func(text string) {
		maphash.WriteComparable(&h, len(text))
		h.WriteString(text)
	}
	maphash.WriteComparable(&h, req.Version)
	maphash.WriteComparable(&h, featureLevel)
	for _, name := range slices.Sorted(maps.Keys(req.ExtFields)) {
		if name != "bodyCrc32" {
			add(name)
			add(req.ExtFields[name])
		}
	}
	before, after := req.Body, []byte(nil)
	if at := bytes.Index(before[:min(len(before), versionsEnd)], []byte(`"mappingDataVersion":{`)); at >= 0 {
		before, after = req.Body[:at], req.Body[at:]
	}
	for _, part := range [][]byte{before, after[bytes.IndexByte(after, '}')+1:]} {
		maphash.WriteComparable(&h, unsafe.String(unsafe.SliceData(part), len(part))) // h.Write is slower, because it hashes 128 bytes at a time
	}
	return h.Sum64()
}

// MaxFilters is the maximum length of the addresses of all filter servers of a broker together, in bytes. Every
// route to the broker contains these addresses.
const MaxFilters = 4096

// brokerIDOf checks the header of a registration and returns the broker that it names.
func brokerIDOf(req *protocol.Command) (brokerID, error) {
	f := req.ExtFields
	if req.Version < 0 {
		return brokerID{}, fmt.Errorf("version %d is none", req.Version)
	}
	for _, name := range []string{"brokerName", "brokerAddr", "clusterName"} {
		if f[name] == "" {
			return brokerID{}, fmt.Errorf("the header has no %s", name)
		}
		if err := protocol.CheckKey(f[name]); err != nil {
			return brokerID{}, fmt.Errorf("%s: %w", name, err)
		}
	}
	if err := answer.CheckNames(req, "brokerName", "brokerAddr", "clusterName", "haServerAddr", "__ZONE_NAME"); err != nil {
		return brokerID{}, err
	}
	if strings.ContainsAny(f["brokerAddr"], `,"`) { // the Go client would read one such address as several, and overwrite that of the master
		return brokerID{}, errors.New("brokerAddr contains a comma or a quotation mark")
	}
	id, err := strconv.ParseInt(f["brokerId"], 10, 64)
	if err != nil {
		return brokerID{}, fmt.Errorf("brokerId %.80q is no number", f["brokerId"])
	}
	return brokerID{cluster: f["clusterName"], broker: f["brokerName"], addr: f["brokerAddr"], id: id}, nil
}

// decodeRegistration decodes the body of a registration.
func decodeRegistration(req *protocol.Command, who brokerID, limits protocol.RegisterLimits) (*fsm.Registration, error) {
	f := req.ExtFields
	body, err := protocol.DecodeRegisterBody(req.Body, req.Version, answer.IsTrue(f["compressed"]), limits)
	if err != nil {
		return nil, err
	}
	if n := answer.SizeOfList(body.Filters); n > MaxFilters {
		return nil, fmt.Errorf("the addresses of the filter servers have %d bytes and may have %d", n, MaxFilters)
	}
	timeout, err := strconv.ParseInt(f["heartbeatTimeoutMillis"], 10, 64)
	if err != nil {
		timeout = 0 // 0 means the default timeout
	}
	reg := &fsm.Registration{
		Broker: who.broker, Addr: who.addr, Cluster: who.cluster, HAServerAddr: f["haServerAddr"],
		ID: who.id, TimeoutMillis: presence.TimeoutOf(timeout).Milliseconds(), Acting: actingOf(f), Zone: f["__ZONE_NAME"],
		DataVersion: body.DataVersion, HasTable: body.HasTable, Topics: body.Topics, Mappings: body.Mappings,
		Filters: body.Filters, HasFilters: body.HasFilters,
	}
	if err := reg.CheckSize(); err != nil {
		return nil, err
	}
	return reg, nil
}

// splitZone takes the addresses that a broker declares for views out of its zone, if the cluster can store them.
func (h *Handlers) splitZone(reg *fsm.Registration, featureLevel uint32) {
	zone, declared := views.SplitZone(reg.Zone)
	if featureLevel >= fsm.ViewsLevel {
		reg.Zone, reg.Declared = zone, declared
	} else if declared != "" && h.refusals.Allow("declarations") {
		h.log.Warn("the addresses that a broker declares have no effect until all peers are upgraded", "broker", reg.Broker)
	}
}

// actingOf reads the header field enableActingMaster. Brokers before 5.0 do not send this field. The tables distinguish
// a missing field from false.
func actingOf(f map[string]string) fsm.Acting {
	v, ok := f["enableActingMaster"]
	switch {
	case !ok:
		return fsm.ActingAbsent
	case answer.IsTrue(v):
		return fsm.ActingTrue
	}
	return fsm.ActingFalse
}
