package admin

import (
	"io"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
)

func TestProfileOutlastsServerTimeouts(t *testing.T) {
	server := httptest.NewUnstartedServer(nil)
	server.Config = NewServer(profileHandler("cpu"), hclog.NewNullLogger())
	server.Config.ReadTimeout, server.Config.WriteTimeout = time.Second, 2900*time.Millisecond
	server.Start()
	defer server.Close()
	begin := time.Now()
	response, err := server.Client().Get(server.URL + "?seconds=3")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	data, err := io.ReadAll(response.Body)
	if took := time.Since(begin); err != nil || len(data) == 0 || took < 3*time.Second {
		t.Errorf("%d bytes after %s: %v", len(data), took, err)
	}
}
