package nameserver

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unsafe"

	"namesrv/fsm"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// registration is one REGISTER_BROKER request while it is handled.
type registration struct {
	req    *protocol.Command
	who    brokerID
	from   *remoting.Conn
	level1 bool       // the cluster still needs commands of version 1, see fsm.IsLevel1
	digest uint64     // hash of the request, see digestOf
	last   comparison // last registration of the broker that did not change the tables

	decoder *registrationDecoder
	reg     *fsm.Registration // decoded body of the registration; nil until decode is called
	release func()            // must be called when reg is no longer needed, so that the decoder admits other registrations
}

// brokerID identifies a broker by its cluster, name and address, and contains its numeric broker id.
type brokerID struct {
	cluster, broker, addr string
	id                    int64
}

// key returns the key of the broker in the tables.
func (b brokerID) key() string { return fsm.Key(b.cluster, b.broker, b.addr) }

// comparison describes a registration that did not change the tables. A broker sends the same registration every 30 s,
// and it can have several megabytes. As long as neither its bytes nor the tables change, the server need not decode it,
// and need not compare it with the tables again.
type comparison struct {
	digest uint64
	basis  fsm.Basis // version of the tables with which the registration was compared
}

// newRegistration checks the header of a request and the checksum of its body. It decodes the body only if the broker has not sent the same bytes before.
func (h *registrationHandlers) newRegistration(ctx context.Context, c *remoting.Conn, req *protocol.Command) (*registration, error) {
	who, err := brokerIDOf(req)
	if err != nil {
		return nil, err
	}
	if err := protocol.CheckCRC(req.Body, req.ExtFields); err != nil {
		return nil, err
	}
	level1 := fsm.IsLevel1(h.group.FeatureLevel())
	r := &registration{
		req: req, who: who, from: c, level1: level1, digest: digestOf(req, level1, h.hashSeed), last: h.sessions.lastComparison(who.key()), decoder: h.decoder, release: noRelease,
	}
	if r.last.digest == r.digest {
		return r, nil
	}
	return r, r.decode(ctx)
}

// decode decodes the body of the registration when it is called for the first time.
func (r *registration) decode(ctx context.Context) (err error) {
	if r.reg != nil {
		return nil
	}
	r.reg, r.release, err = r.decoder.decode(ctx, r.req, r.who)
	if err == nil {
		r.reg.Request, r.reg.Host, r.reg.Level1 = r.digest, r.from.Host(), r.level1
	}
	return err
}

// compare returns what a registration would change in the tables. It avoids comparing all topics if the result is
// certain. Nothing changes if the broker has sent the same bytes before, and the tables are still the same. Something
// certainly changes if the registration has a new DataVersion.
func (h *registrationHandlers) compare(ctx context.Context, r *registration, live *fsm.Live) (fsm.RegisterOutcome, error) {
	if live != nil && r.isKnownUnchanged(h.State()) {
		return fsm.RegisterOutcome{}, nil
	}
	if err := r.decode(ctx); err != nil {
		return fsm.RegisterOutcome{}, err
	}
	if r.hasNewVersion(live) {
		return fsm.RegisterOutcome{Changed: true}, nil // an invalid registration is refused when its log entry is applied
	}
	outcome, state, err := h.preview(ctx, r.reg)
	if err != nil {
		return outcome, err
	}
	if !outcome.Changed && !outcome.Conflict && outcome.Refused == "" {
		h.sessions.setComparison(r.who.key(), comparison{digest: r.digest, basis: r.basisIn(state)})
	}
	return outcome, nil
}

func (r *registration) basisIn(state *fsm.State) fsm.Basis {
	return state.Basis(r.who.cluster, r.who.broker, r.who.addr)
}

// isKnownUnchanged reports whether the same request was compared with the same tables before, and changed nothing.
func (r *registration) isKnownUnchanged(state *fsm.State) bool {
	return r.reg == nil && r.last.basis == r.basisIn(state)
}

// maxPreviews is how many registrations are compared with the tables at the same time. Even an empty registration can
// affect all topics of a broker, and its comparison then needs tens of megabytes.
const maxPreviews = 4

// maxWaitingPreviews is how many registrations may wait for their comparison. They must leave workers for other requests.
const maxWaitingPreviews = 512

// preview returns the outcome that a registration would have, without changing the tables. It also returns the version of
// the tables for which this outcome is valid.
func (h *registrationHandlers) preview(ctx context.Context, r *fsm.Registration) (fsm.RegisterOutcome, *fsm.State, error) {
	ctx, cancel := context.WithTimeout(ctx, requestLimit) // each waiting registration occupies a worker that other requests need
	defer cancel()
	release, err := h.previews.acquire(ctx)
	if err != nil {
		return fsm.RegisterOutcome{}, nil, err
	}
	defer release()
	state := h.State()
	_, outcome := state.Register(r, 0)
	return outcome, state, nil
}

// hasNewVersion reports whether the registration certainly changes the tables, because its DataVersion is new.
func (r *registration) hasNewVersion(live *fsm.Live) bool {
	return r.reg != nil && len(r.reg.Topics) > 1 && (live == nil || live.DataVersion != r.reg.DataVersion)
}

// digestOf hashes everything in a registration that a name server uses, and which rules apply to it. A repeated registration must have the same
// hash. Therefore digestOf leaves out the field mappingDataVersion, into which a 5.x broker writes the current time,
// and the checksum of the body, which changes with this field.
func digestOf(req *protocol.Command, level1 bool, seed maphash.Seed) uint64 {
	var h maphash.Hash
	h.SetSeed(seed)
	add := func(text string) {
		maphash.WriteComparable(&h, len(text))
		h.WriteString(text)
	}
	maphash.WriteComparable(&h, req.Version)
	maphash.WriteComparable(&h, level1)
	for _, name := range slices.Sorted(maps.Keys(req.ExtFields)) {
		if name != "bodyCrc32" {
			add(name)
			add(req.ExtFields[name])
		}
	}
	before, after, _ := bytes.Cut(req.Body, []byte(`"mappingDataVersion":{`))
	for _, part := range [][]byte{before, after[bytes.IndexByte(after, '}')+1:]} {
		maphash.WriteComparable(&h, unsafe.String(unsafe.SliceData(part), len(part))) // h.Write is slower, because it hashes 128 bytes at a time
	}
	return h.Sum64()
}

const (
	// maxName is the maximum length of a broker's name or address, in bytes. Routes, and messages between peers, can
	// contain the names of many brokers, and would otherwise become too large.
	maxName = 1024

	// maxFilters is the maximum length of the addresses of all filter servers of a broker together, in bytes. Every
	// route to the broker contains these addresses.
	maxFilters = 4096
)

// checkNames returns an error if one of the given header fields is longer than maxName. Special characters count as
// several bytes, because they need more space in answers.
func checkNames(req *protocol.Command, names ...string) error {
	for _, name := range names {
		n := len(req.ExtFields[name])
		if n <= maxName { // quoting a longer name could take tens of megabytes
			n = len(strconv.Quote(req.ExtFields[name])) - len(`""`)
		}
		if n > maxName {
			return fmt.Errorf("%s has %d bytes and may have %d", name, n, maxName)
		}
	}
	return nil
}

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
	if err := checkNames(req, "brokerName", "brokerAddr", "clusterName", "haServerAddr", "__ZONE_NAME"); err != nil {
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

// sizeOfList returns about how many bytes a list of texts needs in JSON. The two quotes and the comma of each text are
// included.
func sizeOfList(texts []string) (n int) {
	for _, text := range texts {
		n += len(text) + 3
	}
	return n
}

// decodeRegistration decodes the body of a registration.
func decodeRegistration(req *protocol.Command, who brokerID, limits protocol.RegisterLimits) (*fsm.Registration, error) {
	f := req.ExtFields
	body, err := protocol.DecodeRegisterBody(req.Body, req.Version, isTrue(f["compressed"]), limits)
	if err != nil {
		return nil, err
	}
	if n := sizeOfList(body.Filters); n > maxFilters {
		return nil, fmt.Errorf("the addresses of the filter servers have %d bytes and may have %d", n, maxFilters)
	}
	timeout, err := strconv.ParseInt(f["heartbeatTimeoutMillis"], 10, 64)
	if err != nil {
		timeout = 0 // 0 means the default timeout
	}
	reg := &fsm.Registration{
		Broker: who.broker, Addr: who.addr, Cluster: who.cluster, HAServerAddr: f["haServerAddr"],
		ID: who.id, TimeoutMillis: timeoutOf(timeout).Milliseconds(), Acting: actingOf(f), Zone: f["__ZONE_NAME"],
		DataVersion: body.DataVersion, HasTable: body.HasTable, Topics: body.Topics, Mappings: body.Mappings,
		Filters: body.Filters, HasFilters: body.HasFilters,
	}
	if err := reg.CheckSize(); err != nil {
		return nil, err
	}
	return reg, nil
}

// actingOf reads the header field enableActingMaster. Brokers before 5.0 do not send this field. The tables distinguish
// a missing field from false.
func actingOf(f map[string]string) fsm.Acting {
	v, ok := f["enableActingMaster"]
	switch {
	case !ok:
		return fsm.ActingAbsent
	case isTrue(v):
		return fsm.ActingTrue
	}
	return fsm.ActingFalse
}

// isTrue parses a boolean as Java's Boolean.parseBoolean does.
func isTrue(v string) bool { return strings.EqualFold(v, "true") }
