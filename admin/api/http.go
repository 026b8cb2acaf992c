package api

import (
	"time"
)

// Size limits of a request in bytes.
const (
	MaxHeaderBytes = 16 << 10 // the URL and the headers
	MaxBody        = 4 << 20  // a JSON body; enough for the longest KV value
	MaxSnapshot    = 1 << 30  // a backup
)

// StreamPause is the interval of messages without events, which let client and server notice a broken connection.
const StreamPause = 15 * time.Second

// EventStream is the media type of server-sent events.
const EventStream = "text/event-stream"

// HeaderUnconfirmed is the HTTP header of a response that may be stale because the peer has no leader.
const HeaderUnconfirmed = "Namesrv-Unconfirmed"

// HeaderAlone comes with HeaderUnconfirmed if the peer is isolated, and has the cause.
const HeaderAlone = "Namesrv-Alone"

// HeaderWarning is the HTTP header of a response without a body that has a [Warning].
const HeaderWarning = "Namesrv-Warning"

// Warning says in one line what may have gone wrong in a change that was made. It is "" if nothing has.
type Warning string
