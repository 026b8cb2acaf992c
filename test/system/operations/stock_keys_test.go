//go:build system || long

package operations

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// checkKey checks the value of a key-value entry. If the expected value is empty, the entry must not exist.
func checkKey(t *testing.T, n *harness.Node, key, want string) {
	t.Helper()
	response := harness.Query(t, n.Client, rocketmq.GetKV("ns", key))
	switch {
	case want == "" && response.Code != rocketmq.QueryNotFound:
		t.Errorf("%s: key %s exists: %+v", n.ID, key, response)
	case want != "" && response.Fields["value"] != want:
		t.Errorf("%s: key %s: %+v, want %q", n.ID, key, response, want)
	}
}

// stockKeys is the content of a file kvConfig.json, in which the Apache name server stores its key-value entries.
const stockKeys = `{"configTable":{"ns":{"kept":"from the stock server","deleted":"from the stock server"}}}`

// TestStockKeysAreImportedOnce promises that a server imports the key-value entries in the file kvConfig.json of an
// Apache name server only when it starts for the first time. Later starts ignore the file, even if it is damaged.
// Otherwise deleted entries would come back.
func TestStockKeysAreImportedOnce(t *testing.T) {
	harness.Parallel(t)
	file := harness.WriteFile(t, "kvConfig.json", stockKeys)
	n := harness.PrepareNode(t, "n1", "-c", harness.WriteFile(t, "namesrv.properties", "kvConfigPath="+file+"\n"))
	harness.Start(t, n)
	checkKey(t, n, "kept", "from the stock server")
	harness.MustCommand(t, n, "kv", "delete", "ns", "deleted")
	harness.MustCommand(t, n, "kv", "put", "ns", "new", "a new value")
	for _, text := range []string{stockKeys, "", `{"configTable":{"ns":{"kept"`} {
		n.Kill()
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		harness.Start(t, n)
		checkKey(t, n, "kept", "from the stock server")
		checkKey(t, n, "deleted", "")
		checkKey(t, n, "new", "a new value")
	}
	export := filepath.Join(t.TempDir(), "export.json")
	harness.MustCommand(t, n, "kv", "export", export)
	n.Kill()
	t.Run("exported and imported", func(t *testing.T) { importKeys(t, export) })
}

// importKeys checks that the command "kv import" refuses damaged copies of a file with exported key-value entries, and
// changes nothing. Then it imports the correct file.
func importKeys(t *testing.T, export string) {
	n := harness.StartNode(t, "other")
	text, err := os.ReadFile(export)
	if err != nil {
		t.Fatal(err)
	}
	damaged := map[string]string{"empty": "", "too short": string(text[:len(text)-3]), "too long": string(text) + "x"}
	for name, content := range damaged {
		code, _, stderr := harness.Command(t, n, "kv", "import", harness.WriteFile(t, "kv.json", content))
		if code != 1 || !strings.Contains(stderr, "nothing was changed") {
			t.Errorf("%s: exit code %d: %s", name, code, stderr)
		}
	}
	checkKey(t, n, "kept", "")
	harness.MustCommand(t, n, "kv", "import", export)
	checkKey(t, n, "kept", "from the stock server")
	checkKey(t, n, "deleted", "")
	checkKey(t, n, "new", "a new value")
}
