package explain

import (
	"fmt"
	"time"

	"namesrv/admin/api"
	"namesrv/internal/util/sanitize"
)

// Isolation says that a peer answers alone, since when, and which brokers differ from its stored tables. The result has no
// line break at its end, and is "" if the peer is not isolated.
func Isolation(status api.Status) string {
	a := status.Alone
	if a == nil {
		return ""
	}
	text := fmt.Sprintf("Peer %s has been isolated since %s, because %s.\n%s", status.ID, a.Since.Local().Format(time.DateTime), a.Cause.Clause(), a.Effect())
	if differences := a.Differences(); differences != "" {
		text += "\n" + sanitize.Text(differences)
	}
	return text
}
