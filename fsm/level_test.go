package fsm

import (
	"bytes"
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
		{"of the first version", EncodeDeleteKV("n", "k"), 1},
		{"compressed", EncodeRegister(reg("x", 0, "A", topics(manyNames(200)...))), 2},
		{"a registration at level 1", EncodeRegister(&Registration{Level1: true}), 1},
		{"a topic", EncodeRegisterTopic("t", nil), 2},
		{"a topic at level 1", EncodeRegisterTopicAtLevel1("t", nil), 1},
		{"change of the members", EncodeMemberChange("n4", "joined the cluster"), 1},
		{"change of the leader", EncodeLeaderChange(LeaderChange{Node: "n1"}), 2},
		{"at level 2", AtLevel(EncodeWipeWrite("x"), 2), 1},
		{"at level 3", AtLevel(EncodeWipeWrite("x"), 3), 3},
		{"a registration for level 1 at level 3", AtLevel(EncodeRegister(&Registration{Level1: true}), 3), 1},
		{"a compressed one", AtLevel(EncodeRegister(&Registration{Level1: true, Topics: configs(manyNames(200)...)}), 3), 1},
		{"a topic for level 1 at level 3", AtLevel(EncodeRegisterTopicAtLevel1("t", nil), 3), 1},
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

// The expected versions are those that release 1.6.0 logs.
func TestVersionOfRegistrations(t *testing.T) {
	for level, want := range map[uint32]uint32{1: 1, 2: 2, 3: 3, 4: 3, 5: 3, 6: 3, 7: 7, 8: 8, 9: 8, 10: 10} {
		byNumber := EncodeRegister(&Registration{Version: level})
		byFields := EncodeRegister(&Registration{
			Level1: level == 1, Level7: level >= 7, Level8: level >= 8, Level10: level >= 10,
		})
		if got := Needs(AtLevel(byNumber, level)); got != want || !bytes.Equal(byNumber, byFields) {
			t.Errorf("level %d: version %d, want %d; commands %x and %x", level, got, want, byNumber, byFields)
		}
	}
}

// Peers compare this text with the answer of a leader that may run another release.
func TestTextOfRemarkOutdated(t *testing.T) {
	if want := "register broker failed: the tables have changed"; RemarkOutdated != want {
		t.Errorf("got %q, want %q", RemarkOutdated, want)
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
