package server

import (
	"math"
	"testing"

	"namesrv/remoting"
)

func TestClientLimits(t *testing.T) {
	const mib = 1 << 20
	tests := []struct {
		name   string
		files  int
		memory int64
		wanted int
		want   clientLimits
	}{
		{"a usual host", 65536, math.MaxInt64, 0, clientLimits{conns: 63488, memory: remoting.DefaultMemory}},
		{"as in docker-compose.yml", 65536, 800 * mib, 0, clientLimits{conns: 17066, memory: 800 * mib / 6}},
		{"a chosen number", 65536, 800 * mib, 30000, clientLimits{conns: 30000, memory: 800 * mib / 6}},
		{"more than the files allow", 1024, math.MaxInt64, 30000, clientLimits{conns: 768, memory: remoting.DefaultMemory}},
		{"few files", 1024, math.MaxInt64, 0, clientLimits{conns: 768, memory: remoting.DefaultMemory}},
		{"hardly any files", 100, math.MaxInt64, 0, clientLimits{conns: 1, memory: remoting.DefaultMemory}},
		{"little memory", 1024, 100 * mib, 0, clientLimits{conns: 768, memory: minClientMemory}},
	}
	for _, tt := range tests {
		if got := newClientLimits(tt.files, tt.memory, tt.wanted); got != tt.want {
			t.Errorf("%s: %+v, want %+v", tt.name, got, tt.want)
		}
	}
}
