package input

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/platform"
)

func TestText(t *testing.T) {
	for _, raw := range []string{
		"a\nä\n", "\ufeffa\r\nä\r\n", "a\rä\r", "a\r\r\nä\n", "a \t\n\ufeffä\u00a0\u200b\n",
		"\xff\xfea\x00\r\x00\n\x00\xe4\x00\n\x00", "\xfe\xff\x00a\x00\n\x00\xe4\x00\n",
	} {
		if got, err := Text([]byte(raw)); got != "a\nä\n" || err != nil {
			t.Errorf("%q: %q, %v", raw, got, err)
		}
	}
}

func TestOtherEncodingsAreNamed(t *testing.T) {
	for raw, want := range map[string]string{
		"\xff\xfe\x00\x00a\x00\x00\x00": "UTF-32",
		"a\x00\n\x00":                   "UTF-16 without a byte order mark",
		"a=1\nb\x00=\x001\x00":          "line 2 contains NUL bytes",
		"\xff\xfea":                     "not valid UTF-16",
		"\xff\xfe\x00\xd8":              "not valid UTF-16",
		"\xff\xfea\x00\n\x00b=1\n":      "not valid UTF-16",
		"\ufffd\n\xb6\xa9":              "line 2 is not valid UTF-8",
		"\ufeffa\n\xb6\xa9":             "line 2 is not valid UTF-8",
	} {
		text, err := Text([]byte(raw))
		if err == nil {
			err = CheckUTF8(text)
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", raw, err)
		}
	}
}

func TestWhatIsNoTextFile(t *testing.T) {
	platform.NeedUnix(t, "/dev/zero")
	large := filepath.Join(t.TempDir(), "large")
	if err := os.WriteFile(large, []byte("123456789"), 0o600); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]string{t.TempDir(): "is a directory", "/dev/zero": "limit of 8 bytes", large: "limit of 8 bytes"} {
		if _, err := ReadText(path, 8); err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), path) {
			t.Errorf("%s: %v", path, err)
		}
	}
}

func TestList(t *testing.T) {
	for _, lists := range [][]string{{"a,b"}, {"a;b;"}, {" a , b\r"}, {"a b"}, {"a；b"}, {"a", "b"}, {"a,b", "", "a"}} {
		if got := List(lists...); !slices.Equal(got, []string{"a", "b"}) {
			t.Errorf("%q: %q", lists, got)
		}
	}
}

func TestDuration(t *testing.T) {
	for text, hours := range map[string]time.Duration{"7d": 168, "1d12h": 36, "1.5d": 36, " 2 h\r": 2, "0": 0} {
		if got, err := Duration(text); got != hours*time.Hour || err != nil {
			t.Errorf("%q: %v, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "d", "7", "1d5", "7dd", "1M", "999999d"} {
		if got, err := Duration(text); err == nil {
			t.Errorf("%q: %v", text, got)
		}
	}
}
