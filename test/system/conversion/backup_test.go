//go:build system || long

package conversion

import (
	"bytes"
	"io"
	"net/http"
	"testing"

	"namesrv/test/system/harness"
)

// TestBackup promises that a backup of format 1 can be inspected and restored, and that a damaged one is refused.
func TestBackup(t *testing.T) {
	harness.Parallel(t)
	r := unpack(t, "backup", t.TempDir())
	file, data, want := r.path("backup"), r.read(t, "backup"), r.responses(t)

	code, stdout, stderr := harness.Run(t, "snapshot", "inspect", file, "-o", "json")
	if code != 0 {
		t.Fatal(stderr)
	}
	harness.CheckWords(t, stdout, `"namespaces": 3`)
	n := harness.StartNode(t, "new")
	harness.MustCommand(t, n, "config", "set", "historyAddressDays=7")
	harness.MustCommand(t, n, "snapshot", "restore", file, "--force")
	harness.CheckWords(t, harness.Settings(t, n), "historyAddressDays=7")
	checkShown(t, want, n)

	viaHTTP := harness.StartNode(t, "http")
	url := "http://" + viaHTTP.Admin + "/v1/snapshot?force=true"
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPut, url, bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	restored, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer restored.Body.Close()
	if text, _ := io.ReadAll(restored.Body); restored.StatusCode != http.StatusOK {
		t.Fatalf("%s: %s", restored.Status, text)
	}
	checkShown(t, want, viaHTTP)

	half := harness.WriteFile(t, "half", string(data[:len(data)/2]))
	harness.FailingCommand(t, n, 1, []string{"truncated", "nothing was changed"}, "snapshot", "restore", half, "--force")
}
