//go:build system || long

package hosts

import (
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const startLimit = time.Minute

func valueAt(t *testing.T, addr, key string) string {
	return harness.Query(t, addr, rocketmq.GetKV(harness.Namespace, key)).Fields["value"]
}
