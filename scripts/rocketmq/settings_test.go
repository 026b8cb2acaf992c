package main

import (
	"os"
	"reflect"
	"strings"
	"testing"

	"namesrv/internal/testutil/rocketmq"
)

func TestBrokerConfig(t *testing.T) {
	t.Chdir(t.TempDir())
	const file = "# from another broker\nbrokerName = theirs\nnamesrvAddr=elsewhere:9876\nbrokerIP1=127.0.0.2\nflushDiskType=SYNC_FLUSH\n"
	if err := os.WriteFile("broker.conf", []byte(file), 0o644); err != nil {
		t.Fatal(err)
	}
	one := []string{"h:1"}
	for args, want := range map[string]rocketmq.BrokerConfig{
		"h:1;h:2": {Name: "broker-a", NameServers: []string{"h:1", "h:2"}, Properties: []string{"timerWheelEnable=true"}},
		"h:1 b listenPort=10911 timerWheelEnable=false":  {Name: "b", NameServers: one, Port: 10911, Properties: []string{"timerWheelEnable=false"}},
		"h:1 -c broker.conf":                             {Name: "theirs", NameServers: one, Host: "127.0.0.2", Properties: []string{"flushDiskType=SYNC_FLUSH\ntimerWheelEnable=true"}},
		"h:1 b flushDiskType=ASYNC_FLUSH -c broker.conf": {Name: "b", NameServers: one, Host: "127.0.0.2", Properties: []string{"flushDiskType=ASYNC_FLUSH\ntimerWheelEnable=true"}},
	} {
		if got, err := brokerConfig(strings.Fields(args)); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, %v, want %+v", args, got, err, want)
		}
	}
}

func TestWrongBrokerArguments(t *testing.T) {
	for args, want := range map[string]string{
		"--help":                    "usage",
		"namesrvAddr=h:1":           "usage",
		"h:1 -c":                    "usage",
		"h:1 --name=b":              "usage",
		"h:1 a b":                   "usage",
		"h:1 -c missing.conf":       "missing.conf",
		"h:1 listenPort=x":          "listenPort=x",
		"h:1 listenPort=65535":      "listenPort=65535",
		"h:1 storePathRootDir=data": "remove the setting storePathRootDir",
	} {
		if _, err := brokerConfig(strings.Fields(args)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want an error with %q", args, err, want)
		}
	}
}
