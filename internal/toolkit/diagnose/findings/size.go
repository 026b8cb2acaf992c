package findings

import (
	"fmt"

	"namesrv/internal/settings"
)

// nearlyFull is the percentage of maxTableBytes from which the tables are reported. At 90 %, the tables refuse KV entries,
// and keep the rest for registrations.
const nearlyFull = 85

// fullTables finds out whether the tables are close to their limit.
func fullTables(in *Input) []Finding {
	if in.MaxTableBytes == 0 || in.TableBytes*100 < in.MaxTableBytes*nearlyFull {
		return nil
	}
	return []Finding{{
		Title:   fmt.Sprintf("The tables are nearly full: they use %d %% of %s", in.TableBytes*100/in.MaxTableBytes, settings.MaxTableBytes),
		Affects: "At 90 % of the limit, new KV entries are refused. At 100 %, new topics and brokers get no routes.",
		About:   about(kindSetting, settings.MaxTableBytes),
		Fix:     in.tablesFix(),
	}}
}

func (in *Input) tablesFix() string {
	return byHand("delete unused topics and KV entries. If all are needed and every peer has enough memory "+
		"(see docs/reference/limits.md), raise the limit:") + "\n" +
		fmt.Sprintf("namesrv config set %s=%dMiB", settings.MaxTableBytes, max(in.TableBytes, in.MaxTableBytes)*3/2>>20+1)
}
