package web

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"namesrv/admin/api"
)

func TestTexts(t *testing.T) {
	for got, want := range map[string]string{
		number(999):                            "999",
		number(1234567):                        "1\u202f234\u202f567",
		countOf(1, "peer"):                     "1 peer",
		countOf(2, "log entry"):                "2 log entries",
		formatDuration(400 * time.Millisecond): "0.4\u00a0s",
		formatDuration(90 * time.Second):       "90\u00a0s",
		formatDuration(50 * time.Hour):         "2\u00a0days",
		size(1536):                             "1.5\u00a0KiB",
		size(61 << 30):                         "61\u00a0GiB",
		percent(1, 4):                          "25\u00a0%",
		name("a\nb\u202ec"):                    `a\nb\u202ec`,
		name(strings.Repeat("x", 2048)):        strings.Repeat("x", maxName) + "… (2.0\u00a0KiB)",
		linkTo("topics", "a/b?").Path:          "/topics/a%2Fb%3F",
		linkTo("topics", "..").Path:            "/topics/~hex-2e2e",
	} {
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestLinksInSentences(t *testing.T) {
	about := []api.Object{{Kind: "topic", Name: "a"}, {Kind: "topic", Name: "b"}, {Kind: "setting", Name: "c"}}
	got := linkObjects("Topics a, b and c are missing", about)
	want := []link{{"", "Topics "}, {"/topics/a", "a"}, {"", ", "}, {"/topics/b", "b"}, {"", " and c are missing"}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}
