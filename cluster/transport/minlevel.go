package transport

import (
	"errors"
	"fmt"
)

// ErrOldRelease is wrapped by the errors of [CheckMinLevel].
var ErrOldRelease = errors.New("runs a release that is too old for a rolling upgrade")

// CheckMinLevel returns an error with the upgrade step if the binary of the named peer supports only feature levels
// below minLevel. An old peer that tries a bootstrap or a join shows the text too, so it must make sense on both ends.
func CheckMinLevel(name string, known, minLevel uint32) error {
	if known = max(known, 1); known >= minLevel {
		return nil
	}
	return fmt.Errorf("%.100s %w (feature level %d, minimum %d): "+
		"stop all peers of that release, install the new one, and start them", name, ErrOldRelease, known, minLevel)
}
