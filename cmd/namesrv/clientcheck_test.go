package main

import (
	"strings"
	"testing"
)

func TestClientCheckRejectsAnAddressServer(t *testing.T) {
	r := runProgram(t, "client", "check", "-n", "http://127.0.0.1:1/rocketmq/nsaddr")
	if r.code != 2 || !strings.Contains(r.stderr, "address server") {
		t.Errorf("got %+v, want a usage error", r)
	}
}

func TestClientCheckUsesTheLastList(t *testing.T) {
	r := runProgram(t, "client", "check", "-n", "127.0.0.1:1", "-n", "127.0.0.1:2")
	checksOnlyLast := strings.Contains(r.stdout, "127.0.0.1:2") && !strings.Contains(r.stdout, "127.0.0.1:1")
	if r.code != 1 || !checksOnlyLast || !strings.Contains(r.stderr, "only the last one applies") {
		t.Errorf("got %+v, want a warning and a failed check of the last address", r)
	}
}
