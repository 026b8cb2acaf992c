package panics

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
)

func TestCatch(t *testing.T) {
	var log bytes.Buffer
	logger := hclog.New(&hclog.LoggerOptions{Output: &log})
	if err := Catch(logger, "count", func() {}); err != nil || log.Len() > 0 {
		t.Errorf("without a panic: %v, log %q", err, &log)
	}
	var missing *struct{ n int }
	err := Catch(logger, "count", func() { missing.n++ })
	if !errors.Is(err, Err) || !strings.Contains(log.String(), "task=count") || !strings.Contains(log.String(), "panics_test.go") {
		t.Errorf("after a panic: %v, log %q", err, &log)
	}
}
