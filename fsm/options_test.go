package fsm

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"namesrv/fsm/fsmpb"
)

const askSilent = "askSilentBrokerAfterMillis"

func restoreOf(t *testing.T, s *State) []byte {
	t.Helper()
	r, err := EncodeRestore(s)
	if err != nil {
		t.Fatal(err)
	}
	return r.Command
}

// TestAskSilentAfter promises that each command that can carry the setting stores it, also if it is 0, and has version 4.
func TestAskSilentAfter(t *testing.T) {
	for text, want := range map[string]int64{"0": 0, "1000": 1000} {
		given, source := map[string]string{askSilent: text}, newWorld(t)
		source.set(askSilent, text)
		for name, command := range map[string][]byte{"set": EncodeSetOptions(given), "init": EncodeInit(given, nil), "restore": restoreOf(t, source.state())} {
			w := newWorld(t)
			w.apply(command)
			w.set(askSilent, "-1") // is ignored
			if got := w.state().Options().AskSilentBrokerAfterMillis; got != want || Needs(command) != 4 {
				t.Errorf("%s with %s: %v, version %d", name, text, got, Needs(command))
			}
			if _, err := Decode(slices.Concat(command, marshal(&fsmpb.Command{Version: 3}))); !errors.Is(err, ErrBadCommand) {
				t.Errorf("%s with %s at version 3: %v", name, text, err)
			}
		}
	}
}

// TestDefaultOfAskSilentIsNotStored promises that older binaries can read the tables while the setting has its default.
func TestDefaultOfAskSilentIsNotStored(t *testing.T) {
	w := newWorld(t)
	untouched := restoreOf(t, w.state())
	if o := w.state().Options(); o.AskSilentBrokerAfterMillis != 33000 || o.Stored().AskSilentBrokerAfterMillis != nil || Needs(untouched) != 1 {
		t.Errorf("%v is stored as %v, and restored with version %d", o.AskSilentBrokerAfterMillis, o.Stored(), Needs(untouched))
	}
	w.set(askSilent, "0")
	w.set(askSilent, "33000")
	if !bytes.Equal(restoreOf(t, w.state()), untouched) {
		t.Error("the setting has left a trace after it was set back")
	}
	if !bytes.Equal(EncodeInit(map[string]string{askSilent: "33000"}, nil), EncodeInit(nil, nil)) {
		t.Error("the first command contains the default")
	}
}
