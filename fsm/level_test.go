package fsm

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"

	"namesrv/fsm/fsmpb"
)

// newerCommand returns a command of a newer binary. This binary does not know its kind.
func newerCommand(version uint32) []byte {
	known := marshal(&fsmpb.Command{Version: version})
	return protowire.AppendBytes(protowire.AppendTag(known, 99, protowire.BytesType), []byte("payload"))
}

func TestNeeds(t *testing.T) {
	for _, tc := range []struct {
		name    string
		command []byte
		want    uint32
	}{
		{"at the present level", DeleteKV("n", "k").Encode(Level), Level},
		{"before the level has reached the lowest supported one", DeleteKV("n", "k").Encode(3), MinLevel},
		{"at a synthetic level", DeleteKV("n", "k").Encode(Level + 1), Level},
		{"a registration keeps its version", RegisterBroker(&Registration{Version: Level - 1}).Encode(Level), Level - 1},
		{"compressed", RegisterBroker(reg("x", 0, "A", topics(manyNames(200)...))).Encode(Level), Level},
		{"raised after encoding, as by release 1.8.0", append(newerCommand(1), marshal(&fsmpb.Command{Version: 6})...), 6},
		{"newer", newerCommand(7), 7},
		{"without a version", newerCommand(0), 1},
		{"nothing", nil, 1},
		{"not a message", []byte("\xff\xff\xff"), 1},
		{"cut short", newerCommand(7)[:3], 7},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if got := Needs(tc.command); got != tc.want {
				t.Errorf("%d, want %d", got, tc.want)
			}
		})
	}
}

// Peers compare this text with the response of a leader that may run another release.
func TestTextOfRemarkStale(t *testing.T) {
	if want := "register broker failed: the tables have changed"; RemarkStale != want {
		t.Errorf("got %q, want %q", RemarkStale, want)
	}
}

func manyNames(count int) (names []string) {
	for i := range count {
		names = append(names, strings.Repeat("n", i+1))
	}
	return names
}

func TestUnknownCommandSaysWhich(t *testing.T) {
	_, err := Decode(newerCommand(Level + 1))
	if !errors.Is(err, ErrUnknownCommand) {
		t.Fatal(err)
	}
	for _, want := range []string{"kind 99", fmt.Sprint("version ", Level+1), "install a newer namesrv"} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("%q does not say %q", err, want)
		}
	}
}
