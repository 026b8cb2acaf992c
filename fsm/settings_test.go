package fsm

import (
	"bytes"
	"testing"
)

const askSilent = "askSilentBrokerAfterMillis"

func restoreOf(t *testing.T, s *State) Proposal {
	t.Helper()
	r, err := NewRestore(s)
	if err != nil {
		t.Fatal(err)
	}
	return r.Proposal("")
}

// TestAskSilentAfter promises that each command that can carry the setting stores it, also if it is 0.
func TestAskSilentAfter(t *testing.T) {
	for text, want := range map[string]int64{"0": 0, "1000": 1000} {
		given, source := map[string]string{askSilent: text}, newWorld(t)
		source.set(askSilent, text)
		for name, command := range map[string]Proposal{"set": ChangeSettings(given), "init": Init(given, nil, "", nil), "restore": restoreOf(t, source.state())} {
			w := newWorld(t)
			w.apply(command)
			w.set(askSilent, "-1") // is ignored
			if got := w.state().Settings().AskSilentBrokerAfterMillis; got != want {
				t.Errorf("%s with %s: %v", name, text, got)
			}
		}
	}
}

// TestDefaultOfAskSilentIsNotStored promises that all releases store the same bytes while the setting has its default.
func TestDefaultOfAskSilentIsNotStored(t *testing.T) {
	w := newWorld(t)
	untouched := restoreOf(t, w.state())
	if o := w.state().Settings(); o.AskSilentBrokerAfterMillis != 33000 || o.Stored().AskSilentBrokerAfterMillis != nil {
		t.Errorf("%v is stored as %v", o.AskSilentBrokerAfterMillis, o.Stored())
	}
	w.set(askSilent, "0")
	w.set(askSilent, "33000")
	if !bytes.Equal(restoreOf(t, w.state()).Encode(Level), untouched.Encode(Level)) {
		t.Error("the setting has left a trace after it was set back")
	}
	if !bytes.Equal(Init(map[string]string{askSilent: "33000"}, nil, "", nil).Encode(Level), Init(nil, nil, "", nil).Encode(Level)) {
		t.Error("the first command contains the default")
	}
}
