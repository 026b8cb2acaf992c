package reginterval

import "time"

const (
	// Default is the default of the broker setting registerNameServerPeriod.
	Default = 30 * time.Second
	// Max is the longest registration interval. Brokers cap the setting at this value.
	Max = time.Minute
	// MaxWait is the longest time until a live broker's next registration, including the time to connect.
	MaxWait = Max + 5*time.Second
)
