package nameserver

import (
	"context"
	"errors"

	"golang.org/x/sync/semaphore"

	"namesrv/fsm"
	"namesrv/remoting/protocol"
)

// Limits for the memory of decoded registrations, in bytes.
const (
	maxRegistration = 32 << 20 // for one registration; enough for 100,000 topics with names of 250 bytes
	maxDecoded      = 48 << 20 // for all registrations together; further ones wait
)

// A decoded body is at most this many times as large as the request. Real JSON shrinks to a third, but a compressed body of
// 141 kB can contain two million topics.
const (
	jsonGrowth       = 16
	compressedGrowth = 1032 // the highest ratio of DEFLATE
)

// Estimates for the memory that a registration needs until it is answered.
const (
	registrationCopies = 4   // the decoded registration, its preview, its command and its log entry
	storedTopicBytes   = 128 // for each topic that the broker has in the tables, because even an empty registration can change them all
)

// registrationDecoder limits the memory that all registrations take together while they are handled. A registration
// reserves as much as its body could need, and gives back the unused part when the body is decoded.
type registrationDecoder struct {
	tables *Tables
	memory *semaphore.Weighted // counts bytes, up to maxDecoded
}

func newRegistrationDecoder(tables *Tables) *registrationDecoder {
	return &registrationDecoder{tables: tables, memory: semaphore.NewWeighted(maxDecoded)}
}

// decode waits for memory, and decodes the body of a registration. It returns errBusy if ctx ends first. Unless there is
// an error, the caller must call release when it no longer uses the result.
func (d *registrationDecoder) decode(ctx context.Context, req *protocol.Command, who brokerID) (reg *fsm.Registration, release func(), err error) {
	state := d.tables.State()
	limits := protocol.RegisterLimits{Topics: int(state.Options().MaxTopicsPerRegistration), Bytes: maxDecodedSize(req.Body)}
	stored := storedTopicBytes * (state.TopicsAt(who.broker) + len(state.Lost(who.broker)))
	reserved := int64(min(limits.Bytes+stored, maxDecoded))
	if err := acquire(ctx, d.memory, reserved); err != nil {
		return nil, nil, err
	}
	var kept int64
	defer func() { d.memory.Release(reserved - kept) }()
	reg, err = decodeRegistration(req, who, limits)
	if errors.Is(err, protocol.ErrTooManyTopics) {
		err = errors.New(fsm.RemarkTooManyTopics(int64(limits.Topics)))
	}
	if err != nil {
		return nil, nil, invalidBody{err}
	}
	kept = min(reserved, int64(registrationCopies*reg.MaxEncoded()+stored))
	return reg, func() { d.memory.Release(kept) }, nil
}

// maxDecodedSize returns how many bytes the body of a registration may take when it is decoded.
func maxDecodedSize(body []byte) int {
	growth := compressedGrowth
	if len(body) > 0 && body[0] == '{' {
		growth = jsonGrowth
	}
	return min(growth*len(body), maxRegistration)
}
