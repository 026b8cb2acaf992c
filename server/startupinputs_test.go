package server

import (
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"namesrv/admin/api"
	"namesrv/internal/settings"
	"namesrv/internal/util/files"
	"namesrv/server/config"
)

const orderSetting = "orderMessageEnable"

// restartable is a single server that is started repeatedly.
type restartable struct {
	t    *testing.T
	base *config.Config
}

// noFile stands for a start without -c.
const noFile = "no file"

// run starts the server with a value of orderSetting in its file, or "" for none. It returns the value in effect and the
// log. Before the server stops, it changes the setting to set, like "namesrv config set", unless that is "".
func (s restartable) run(inFile, set string) (value, log string) {
	s.t.Helper()
	cfg := *s.base
	cfg.AdminListen.Port = freePort(s.t)
	if inFile != noFile {
		cfg.ConfigFile = filepath.Join(s.t.TempDir(), "namesrv.properties")
	}
	if inFile != "" && inFile != noFile {
		cfg.Settings, _ = cfg.Settings.With(map[string]string{orderSetting: inFile})
	}
	lines := logInto(&cfg)
	stop := startPeer(s.t, &cfg)
	var all []api.Setting
	err := json.NewDecoder(callAdmin(s.t, &cfg, "", "GET /v1/config", "").Body).Decode(&all)
	for _, setting := range all {
		if setting.Name == orderSetting {
			value = setting.Value
		}
	}
	if set != "" {
		body := `{"` + orderSetting + `":"` + set + `"}`
		if r := callAdmin(s.t, &cfg, "", "PATCH /v1/config", body); r.StatusCode >= http.StatusBadRequest {
			s.t.Fatalf("config set: %s", r.Status)
		}
	}
	if err = errors.Join(err, stop()); err != nil {
		s.t.Fatal(err)
	}
	return value, lines.String()
}

func TestEditedConfigFile(t *testing.T) {
	const applied, ignored, removed = "applied the edited settings", "ignoring a setting", "but keeps its value"
	s := restartable{t, newConfig(t, nil)}
	for _, start := range []struct {
		name          string
		hasNoRecord   bool
		inFile        string
		want, wantLog string
		thenSet       string
	}{
		{name: "a new server", want: "false"},
		{name: "an added line", inFile: "true", want: "true", wantLog: applied, thenSet: "false"},
		{name: "config set survives an unchanged file", inFile: "true", want: "false", wantLog: ignored},
		{name: "a start without the file", inFile: noFile, want: "false"},
		{name: "the unchanged file is back", inFile: "true", want: "false", wantLog: ignored},
		{name: "the first start after the upgrade", hasNoRecord: true, inFile: "true", want: "false", wantLog: ignored,
			thenSet: "true"},
		{name: "a changed line", inFile: "false", want: "false", wantLog: applied, thenSet: "true"},
		{name: "a removed line", want: "true", wantLog: removed},
		{name: "the line is back", inFile: "false", want: "false", wantLog: applied},
	} {
		if start.hasNoRecord {
			if err := os.Remove(filepath.Join(s.base.DataDir, inputsFile)); err != nil {
				t.Fatal(err)
			}
		}
		got, log := s.run(start.inFile, start.thenSet)
		if got != start.want {
			t.Errorf("%s: %s is %q, want %s", start.name, orderSetting, got, start.want)
		}
		for _, line := range []string{applied, ignored, removed} {
			if strings.Contains(log, line) != (line == start.wantLog) {
				t.Errorf("%s: want only %q in the log:\n%s", start.name, start.wantLog, log)
			}
		}
	}
}

func TestEditedKVFileIsReported(t *testing.T) {
	s := restartable{t, newConfig(t, nil)}
	path := s.base.Settings.Text(settings.KVConfigPath)
	for i, start := range []struct {
		value string
		warns bool
	}{{"a", false}, {"a", false}, {"b", true}, {"b", false}} {
		text := `{"configTable":{"ns":{"key":"` + start.value + `"}}}`
		if err := errors.Join(files.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
		if _, log := s.run("", ""); strings.Contains(log, "namesrv kv import") != start.warns {
			t.Errorf("start %d: want a warning: %v\n%s", i+1, start.warns, log)
		}
	}
}
