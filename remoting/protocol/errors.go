package protocol

import "errors"

var (
	// ErrFrame means that a frame or its header is malformed. The connection must be closed without a response,
	// because the position of the next frame is unknown.
	ErrFrame = errors.New("malformed frame")

	// ErrBody means that a body could not be decoded. The request is answered with SystemError.
	ErrBody = errors.New("malformed body")

	// ErrTooMuchMemory means that a decoded body needs more memory than RegisterLimits.Bytes.
	ErrTooMuchMemory = errors.New("decoded body is too large")

	// ErrTooManyTopics means that a registration has more topics than RegisterLimits.Topics.
	ErrTooManyTopics = errors.New("too many topics")

	// ErrCRC means that the checksum of a registration body is wrong. Its text is the same as in the response of the
	// Apache name server.
	ErrCRC = errors.New("crc32 not match")

	// errSyntax is the error of the scanner. Exported functions return it wrapped in ErrFrame or ErrBody.
	errSyntax = errors.New("invalid JSON")
)
