package client

import (
	"bytes"
	"errors"
	"sync"
)

// ErrNotTaken means that a request cannot have changed anything. Either the client could not send
// it completely, or another program than namesrv answered and refused it.
var ErrNotTaken = errors.New("the request was not accepted")

// notTaken wraps an error so that errors.Is finds ErrNotTaken, without changing its text.
type notTaken struct{ error }

func (e notTaken) Unwrap() []error { return []error{e.error, ErrNotTaken} }

// upload is a request body that records whether it may have been sent completely. Package net/http can continue to read
// the body after the request has failed. The method stopReading prevents this. Otherwise, the server could still
// execute a request that the client has reported as failed.
type upload struct {
	size int64

	mu    sync.Mutex // guards the fields below
	left  *bytes.Reader
	ended bool
}

func newUpload(data []byte) *upload {
	return &upload{size: int64(len(data)), left: bytes.NewReader(data)}
}

var errUploadEnded = errors.New("the request has already ended")

// Read implements io.Reader. After a call of stopReading, it returns only errors.
func (u *upload) Read(p []byte) (int, error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.ended {
		return 0, errUploadEnded
	}
	return u.left.Read(p)
}

// stopReading ends the upload. It returns true if the whole body may have been sent, so that the server may have
// executed the request.
func (u *upload) stopReading() (whole bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.ended = true
	return u.left.Len() == 0
}
