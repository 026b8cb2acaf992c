package sysio

import (
	"testing"
	"testing/fstest"
)

func TestContainerInterfaces(t *testing.T) {
	for _, tt := range []struct {
		name, marker, link, uevent string
		want                       bool
	}{
		{"eth0", ".dockerenv", "7", "", true},
		{"eth0", "run/.containerenv", "7", "", true},
		{"eth0", ".dockerenv", "2", "", false}, // host networking
		{"eth0.5", ".dockerenv", "7", "DEVTYPE=vlan", false},
		{"tunl0", ".dockerenv", "0", "", false},
		{"eth0", "none", "7", "", false},
		{"br-43122da03fbf", "none", "2", "DEVTYPE=bridge", true},
		{"br-lan", "none", "2", "DEVTYPE=bridge", false},
	} {
		root := fstest.MapFS{tt.marker: {}}
		for file, text := range map[string]string{"ifindex": "2", "iflink": tt.link, "uevent": tt.uevent} {
			root["sys/class/net/"+tt.name+"/"+file] = &fstest.MapFile{Data: []byte(text + "\n")}
		}
		if got := isContainerInterface(root, tt.name); got != tt.want {
			t.Errorf("%+v: got %v", tt, got)
		}
	}
}
