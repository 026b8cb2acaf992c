package simulator

import (
	"cmp"
	"time"
)

// Settings are the settings that can differ between the brokers of a group. Zero values select the defaults. See
// docs/reference/broker-settings.md.
type Settings struct {
	QueriesFirst bool // forceRegister=false; it has no effect with Group.Splits
	Compresses   bool // compressedRegister
	BeatsEarly   bool // skipPreOnline or enableSlaveActingMaster: heartbeats start even if the broker gets no role
	PeriodMS     int  // registerNameServerPeriod
	TimeoutMS    int  // registerBrokerTimeoutMills
	PartSize     int  // splitRegistrationSize
}

// Values of Group.Release. By default, each part of a split table has a new data version, as in RocketMQ 5.5.1.
const (
	resetsStateVersion = "5.3.3" // each part also has the state version 0
	keepsDataVersion   = "5.5.0" // all parts have the same data version
)

func (s Settings) period() time.Duration {
	return cmp.Or(time.Duration(s.PeriodMS)*time.Millisecond, registerPeriod)
}

func (s Settings) registerTimeout() time.Duration {
	return cmp.Or(time.Duration(s.TimeoutMS)*time.Millisecond, registerLimit)
}

// extraPeriod is how much the group's longest registration interval exceeds the default, which the guarantees assume.
func (g *group) extraPeriod() (extra time.Duration) {
	for _, b := range g.brokers {
		extra = max(extra, b.settings.period()-registerPeriod)
	}
	return extra
}

// chooseSettings chooses how the brokers of a group register.
func (d *dice) chooseSettings(g *Group) {
	if g.Splits = d.oneIn(4); g.Splits {
		g.Release = pick(d.Rand, []string{"", keepsDataVersion, resetsStateVersion})
	}
	for range 1 + g.Slaves {
		s := Settings{QueriesFirst: d.oneIn(3), Compresses: d.oneIn(8)}
		if d.oneIn(4) {
			s.PeriodMS = pick(d.Rand, []int{10_000, 60_000})
		}
		if d.oneIn(6) {
			s.TimeoutMS = 6000
		}
		if g.Splits {
			s.PartSize = 2 + d.IntN(5)
		}
		g.Settings = append(g.Settings, s)
	}
}
