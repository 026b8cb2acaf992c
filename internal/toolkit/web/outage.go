package web

import "time"

// OutageBegan returns the start of the peer's last outage.
func (d peerData) OutageBegan() time.Time { return time.UnixMilli(d.Outage.Began) }

// OutageEnded returns the end of the peer's last outage.
func (d peerData) OutageEnded() time.Time { return time.UnixMilli(d.Outage.Ended) }
