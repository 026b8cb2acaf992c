package main

import (
	"net/http"
	"net/http/httptest"
	"os"
	"testing"

	"namesrv/cmd/namesrv/internal/kit"
)

func TestDebugFailsBeforeCollecting(t *testing.T) {
	t.Chdir(t.TempDir())
	peer := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("got a request") }))
	defer peer.Close()
	t.Setenv("NAMESRV_ADMIN", peer.URL)
	existing := writeFile(t, "keep")
	runProgram(t, "debug", existing).oneLine(t, kit.ExitFailed, "already exists")
	if data, _ := os.ReadFile(existing); string(data) != "keep" {
		t.Errorf("the file now contains %q", data)
	}
	runProgram(t, "debug", "missing/report.tar.gz").oneLine(t, kit.ExitFailed, "create the archive")
	for _, duration := range []string{"121s", "500ms", "-1s"} {
		runProgram(t, "debug", "--duration="+duration).oneLine(t, kit.ExitUsage, "duration")
	}
}

func TestDebugLeavesNoEmptyArchive(t *testing.T) {
	t.Chdir(t.TempDir())
	peer := httptest.NewServer(http.NotFoundHandler())
	defer peer.Close()
	runProgram(t, "debug", "--admin", peer.URL, "-o", "json").oneLine(t, kit.ExitFailed, "nothing was collected")
	if left, _ := os.ReadDir("."); len(left) > 0 {
		t.Errorf("left %v", left)
	}
}
