package main

import (
	"compress/gzip"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"namesrv/cmd/namesrv/internal/cliutil"
)

func TestDebugFailsBeforeCollecting(t *testing.T) {
	t.Chdir(t.TempDir())
	peer := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("got a request") }))
	defer peer.Close()
	t.Setenv("NAMESRV_ADMIN", peer.URL)
	existing := writeFile(t, "keep")
	runProgram(t, "debug", existing).oneLine(t, cliutil.ExitFailed, "already exists")
	if data, _ := os.ReadFile(existing); string(data) != "keep" {
		t.Errorf("the file now contains %q", data)
	}
	runProgram(t, "debug", "missing/report.tar.gz").oneLine(t, cliutil.ExitFailed, "create the archive")
	for _, duration := range []string{"121s", "500ms", "-1s"} {
		runProgram(t, "debug", "--duration="+duration).oneLine(t, cliutil.ExitUsage, "duration")
	}
}

func TestDebugLeavesNoEmptyArchive(t *testing.T) {
	t.Chdir(t.TempDir())
	peer := httptest.NewServer(http.NotFoundHandler())
	defer peer.Close()
	runProgram(t, "debug", "--admin", peer.URL, "-o", "json").oneLine(t, cliutil.ExitFailed, "nothing was collected")
	if left, _ := os.ReadDir("."); len(left) > 0 {
		t.Errorf("left %v", left)
	}
}

func TestDebugToStandardOutput(t *testing.T) {
	peer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/metrics" {
			_, _ = io.WriteString(w, "sample_metric 1")
			return
		}
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusUnauthorized)
		_, _ = io.WriteString(w, `{"error":"wrong token","kind":"unauthorized"}`)
	}))
	defer peer.Close()
	for _, output := range []string{"table", "json"} {
		r := runProgram(t, "debug", "-", "--admin", peer.URL, "-o", output)
		if r.code != cliutil.ExitDone || !strings.Contains(r.stderr, "run namesrv debug on its host") {
			t.Fatalf("exit code %d: %s", r.code, r.stderr)
		}
		archive, err := gzip.NewReader(strings.NewReader(r.stdout))
		if err != nil {
			t.Fatal(err)
		}
		data, err := io.ReadAll(archive) // fails if the summary follows the archive
		if err != nil || !strings.Contains(string(data), "sample_metric 1") {
			t.Errorf("archive %q: %v", data, err)
		}
	}
}

func TestDebugWithholdsKVValues(t *testing.T) {
	for rule, want := range map[string]int{"no-master": 4, "order-config": 0, "order-mismatch": 0, "from-a-newer-peer": 0} {
		data, err := redactFindings([]byte(`[{"rule":"` + rule + `","title":"VALUE","affects":"VALUE","fix":"VALUE",
			"about":[{"kind":"topic","name":"t"},{"kind":"broker","name":"VALUE"}]}]`))
		if err != nil || strings.Count(string(data), "VALUE") != want {
			t.Errorf("%s: want %d values in %s: %v", rule, want, data, err)
		}
	}
}
