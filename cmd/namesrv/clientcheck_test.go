package main

import (
	"strings"
	"testing"
)

func TestClientCheckRejectsLists(t *testing.T) {
	for args, want := range map[string]string{
		"-n 127.0.0.1:1 -n 127.0.0.1:2":         "-n is repeated",
		"-n http://127.0.0.1:1/rocketmq/nsaddr": "address server",
	} {
		if r := runProgram(t, strings.Fields("client check "+args)...); r.code != 2 || !strings.Contains(r.stderr, want) {
			t.Errorf("%s: got %+v, want %q", args, r, want)
		}
	}
}
