//go:build system || long

package operations

import (
	"bytes"
	"compress/flate"
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"

	"namesrv/test/system/harness"
)

// oversizedEntry returns a Raft log entry with a compressed registration that claims a decompressed size of 120 MiB. No
// server can apply it. A leader refuses such a registration, so the test writes the entry to the log itself.
func oversizedEntry(t *testing.T) []byte {
	t.Helper()
	text := func(to []byte, field protowire.Number, value []byte) []byte {
		return protowire.AppendBytes(protowire.AppendTag(to, field, protowire.BytesType), value)
	}
	var compressed bytes.Buffer
	w, err := flate.NewWriter(&compressed, flate.BestSpeed)
	if err == nil {
		_, err = w.Write(text(text(text(nil, 1, []byte("oversized")), 2, []byte("239.4.4.6:10911")), 3, []byte("bad")))
	}
	if err == nil {
		err = w.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	registration := text(varint(nil, 1, 120*(1<<20)), 2, compressed.Bytes())
	command := text(varint(nil, 1, 1), 3, registration)
	return text(varint(varint(nil, 1, 1), 2, 1), 3, command)
}

// TestRecoverPageSkipsAnEntry promises that the last section of docs/reference/damage.md repairs a peer that exits at every
// start because it cannot apply a Raft log entry. The test runs the commands exactly as the page shows them.
func TestRecoverPageSkipsAnEntry(t *testing.T) {
	harness.Parallel(t)
	host := newHosts(t, "ns1")["ns1"]
	host.runCommands(t, "systemctl start namesrv")
	harness.AwaitReady(t, host.Node)
	harness.Put(t, host.Client, "before", "kept")
	host.runCommands(t, "systemctl stop namesrv")
	index := harness.AppendEntry(t, host.Node, oversizedEntry(t))
	host.env = append(host.env, fmt.Sprint("INDEX=", index))

	texts := harness.PageBlocks(t, "reference/damage.md", "text")
	line := strings.TrimSpace(texts[len(texts)-1].Text)
	words := placeholder.Split(strings.ReplaceAll(line, "<INDEX>", fmt.Sprint(index)), -1)
	harness.FailsToStart(t, host.Node, words...)
	harness.FailsToStart(t, host.Node, words...)
	if code, _, stderr := host.tryCommands(t, `namesrv recover --data-dir "$NAMESRV_DATA_DIR" --yes`); code != 1 || !strings.Contains(stderr, fmt.Sprint("--skip ", index)) {
		t.Errorf("recover without --skip: exit code %d, %s", code, stderr)
	}

	var shown string // output of the commands in docs/reference/damage.md
	for _, block := range harness.PageBlocks(t, "reference/damage.md", "sh") {
		if slices.Equal(block.Hosts, []string{"entry"}) {
			shown += host.runCommands(t, block.Text)
		}
	}
	harness.CheckWords(t, shown, "register_deflated", "oversized", "239.4.4.6:10911", "above", fmt.Sprintf("--skip %d --yes", index))
	harness.CheckKept(t, host.Node, "before")
	harness.Put(t, host.Client, "after", "kept")
}
