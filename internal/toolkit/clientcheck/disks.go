package clientcheck

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"

	"namesrv/internal/nameserver/brokerclient"
	"namesrv/remoting/protocol"
)

// probeDisk returns a result only if a master reports that it is short of space.
func (c *checker) probeDisk(ctx context.Context, b *broker, settings brokerclient.Settings) []Result {
	info := c.send(ctx, b, &protocol.Command{Code: protocol.GetBrokerRuntimeInfo})
	var stats struct {
		Table struct {
			CommitLog float64 `json:"commitLogDiskRatio,string"`
			Queues    float64 `json:"consumeQueueDiskRatio,string"`
		} `json:"table"`
	}
	if info.Outcome != brokerclient.Responded || json.Unmarshal(info.Response.Body, &stats) != nil {
		return nil
	}
	used := max(stats.Table.CommitLog, stats.Table.Queues)
	rejectsAbove := diskLimit(settings.Get("diskSpaceWarningLevelRatio"), 35, 90)
	resumesBelow := min(diskLimit(settings.Get("diskSpaceCleanForciblyRatio"), 30, 85), rejectsAbove)
	if used <= resumesBelow {
		return nil
	}
	status := Warning
	if b.isFull = used > rejectsAbove; b.isFull {
		status = Failed
	}
	r := Result{Check: checkDisk, Subject: b.addr}
	return []Result{r.with(status, fmt.Sprintf("the disk of %s is %.0f%% full", b, 100*used),
		fmt.Sprintf("Once usage exceeds %.0f%% (diskSpaceWarningLevelRatio), a broker rejects messages with code 14. "+
			"Free space or enlarge the disk until it is below %.0f%%.", 100*rejectsAbove, 100*resumesBelow))}
}

// diskLimit converts a percentage to a ratio, within the bounds that brokers enforce. The upper one is the default.
func diskLimit(setting string, lowest, highest int) float64 {
	percent, err := strconv.Atoi(setting)
	if err != nil {
		percent = highest
	}
	return float64(min(max(percent, lowest), highest)) / 100
}
