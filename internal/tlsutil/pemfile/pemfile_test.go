package pemfile

import (
	"encoding/pem"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const block = "-----BEGIN CERTIFICATE-----\nYWJj\n-----END CERTIFICATE-----\n"

func readString(t *testing.T, text string) ([]*pem.Block, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return Read(path)
}

func TestReadFindsEveryBlock(t *testing.T) {
	for name, text := range map[string]string{
		"clean":               block + block,
		"CRLF and spaces":     strings.ReplaceAll(block+block, "\n", " \r\n"),
		"byte order marks":    "\ufeff" + block + "\ufeff" + block,
		"no final line end":   strings.Repeat(strings.TrimSpace(block), 2),
		"text between blocks": block + "subject=CN=FRONT-END CA\n" + block,
		"banner":              "-- BEGIN PROD CA --\n" + block + "-- END PROD CA --\n" + block,
		"padding":             block + block + "\x00\x00\x1a",
		"mixed-case banner":   "-----Begin Root Certificate-----\n" + block + block,
		"space in a marker":   block + strings.ReplaceAll(block, "CERTIFICATE", "CERTIFICATE "),
		"commented block":     block + "# " + strings.ReplaceAll(block, "\n", "\n# ") + "\n" + block,
	} {
		blocks, err := readString(t, text)
		isWrong := func(b *pem.Block) bool { return b.Type != "CERTIFICATE" || string(b.Bytes) != "abc" }
		if err != nil || len(blocks) != 2 || slices.ContainsFunc(blocks, isWrong) {
			t.Errorf("%s: %v, %v", name, blocks, err)
		}
	}
}

func TestReadNeverSkipsADamagedBlock(t *testing.T) {
	for name, damaged := range map[string]string{
		"bad base64":         strings.Replace(block, "YWJj", "YW?j", 1),
		"no BEGIN":           "-----END CERTIFICATE-----\n",
		"no END":             "-----BEGIN CERTIFICATE-----\nYWJj\n",
		"different END":      strings.Replace(block, "END CERTIFICATE", "END PRIVATE KEY", 1),
		"four dashes":        strings.ReplaceAll(block, "-----", "----"),
		"typographic dashes": strings.ReplaceAll(block, "-----", "—–"),
		"lower case":         strings.ToLower(block),
		"spaced markers":     strings.NewReplacer("-B", "- B", "-E", "- E", "E-", "E -").Replace(block),
		"indented":           "  " + strings.ReplaceAll(block, "\n", "\n  "),
		"one line":           strings.ReplaceAll(block, "\n", " "),
	} {
		for _, text := range []string{block + damaged, block + damaged + block} {
			if _, err := readString(t, text); err == nil || !strings.Contains(err.Error(), "line 4 is damaged") {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
}
