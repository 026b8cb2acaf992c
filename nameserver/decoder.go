package nameserver

import (
	"context"
	"errors"
	"runtime"

	"namesrv/fsm"
	"namesrv/remoting/protocol"
)

// registrationDecoder limits the memory that all registrations take together while they are handled.
//
// The size of a request says little about the memory that it needs: a compressed body of 141 kB can contain two million
// topics. Therefore each registration is first decoded with a small limit. If that is not enough, it is decoded again
// with a larger one. Only a few registrations can use a large limit at the same time, and the others wait. Small
// registrations never wait for large ones.
type registrationDecoder struct {
	tables *Tables
	sizes  []*sizeClass  // size classes of registrations, from the smallest to the largest
	cores  chan struct{} // limits how many large bodies are decoded at the same time, so that CPU cores stay free for other requests

	inflating limiter // limits how many small compressed bodies are decoded at the same time
}

// sizeClass limits how many registrations of similar size are handled at the same time.
type sizeClass struct {
	limiter
	bytes int // memory limit of one decoded registration
}

// maxRegistration is the memory limit of the largest decoded registration, in bytes. It is enough for 100,000 topics with
// names of 250 bytes.
const maxRegistration = 32 << 20

// jsonFactor is how many times larger a topic is in the JSON body of a registration than after decoding. It is only an
// estimate.
const jsonFactor = 4

// quickBody is the size up to which an uncompressed registration is decoded so quickly that it need not wait for a free
// CPU core, in bytes.
const quickBody = 256 << 10

// maxWaitingCompressed is how many small compressed registrations may wait for a CPU core. Each of them occupies a worker.
const maxWaitingCompressed = 256

func newRegistrationDecoder(tables *Tables) *registrationDecoder {
	d := &registrationDecoder{tables: tables, cores: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2)), sizes: []*sizeClass{
		{bytes: 32 << 10},                         // enough for a registration with several hundred topics
		{bytes: 2 << 20, limiter: newLimiter(16)}, // enough for a registration with 10,000 topics and names of 150 bytes
		{bytes: maxRegistration, limiter: newLimiter(1)},
	}}
	d.inflating = limiter{slots: make(chan struct{}, runtime.GOMAXPROCS(0)), queue: maxWaitingCompressed}
	return d
}

// decode decodes the body of a registration. The caller must call release when it no longer uses the result.
func (d *registrationDecoder) decode(ctx context.Context, req *protocol.Command, who brokerID) (reg *fsm.Registration, release func(), err error) {
	limits := protocol.RegisterLimits{Topics: int(d.tables.State().Options().MaxTopicsPerRegistration)}
	for _, size := range d.sizes {
		if len(req.Body) > jsonFactor*size.bytes {
			continue // this limit would not be enough, and the body would be decoded again with the next one
		}
		if release, err = size.acquire(ctx); err != nil {
			return nil, noRelease, err
		}
		limits.Bytes = size.bytes
		var releaseCore func()
		if releaseCore, err = d.awaitCore(ctx, size, req.Body); err == nil {
			reg, err = decodeRegistration(req, who, limits)
			releaseCore()
		}
		if err == nil {
			return reg, release, nil
		}
		release()
		if !errors.Is(err, protocol.ErrTooMuchMemory) {
			break
		}
	}
	if errors.Is(err, protocol.ErrTooManyTopics) {
		err = errors.New(fsm.RemarkTooManyTopics(int64(limits.Topics)))
	}
	return nil, noRelease, err
}

// awaitCore waits for a CPU core if a body can take long to decode. Even a small compressed body can take more than 10 ms.
// If hundreds of workers decoded such bodies at once, this peer would not answer the leader for seconds.
func (d *registrationDecoder) awaitCore(ctx context.Context, size *sizeClass, body []byte) (release func(), err error) {
	switch {
	case len(body) == 0, body[0] == '{' && len(body) <= quickBody:
		return noRelease, nil
	case size.slots == nil:
		return d.inflating.acquire(ctx)
	}
	d.cores <- struct{}{} // this wait is short, because the size classes admit only few large registrations
	return func() { <-d.cores }, nil
}
