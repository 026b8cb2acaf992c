package httpapi

import "net/http"

// partialResponse is a response that is sent in parts. After the first, its status can no longer report an error.
type partialResponse struct {
	http.ResponseWriter
	hasBegun bool
}

// Write implements io.Writer.
func (p *partialResponse) Write(b []byte) (int, error) {
	p.hasBegun = true
	return p.ResponseWriter.Write(b)
}

// Unwrap supports http.ResponseController.
func (p *partialResponse) Unwrap() http.ResponseWriter { return p.ResponseWriter }

// abortResponse ends the handler and breaks the connection. If the handler returned, net/http would mark the truncated
// body as complete.
func abortResponse() { panic(http.ErrAbortHandler) }
