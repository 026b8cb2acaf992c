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
		want   clientLimits
	}{
		{"a usual host", 65536, math.MaxInt64, clientLimits{conns: 63488, memory: remoting.DefaultMemory}},
		{"as in docker-compose.yml", 65536, 800 * mib, clientLimits{conns: 8533, memory: 800 * mib / 6}},
		{"few files", 1024, math.MaxInt64, clientLimits{conns: 768, memory: remoting.DefaultMemory}},
		{"hardly any files", 100, math.MaxInt64, clientLimits{conns: 1, memory: remoting.DefaultMemory}},
		{"little memory", 1024, 100 * mib, clientLimits{conns: 768, memory: minClientMemory}},
	}
	for _, tt := range tests {
		if got := newClientLimits(tt.files, tt.memory); got != tt.want {
			t.Errorf("%s: %+v, want %+v", tt.name, got, tt.want)
		}
	}
}
