package server

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"namesrv/cluster/disk"
	"namesrv/internal/settings"
	"namesrv/server/config"
)

// TestProgramInTheHomeDirectory promises a clear message if the data directory cannot be created because the user has
// saved the downloaded program at that path. With another data directory, the server must start.
func TestProgramInTheHomeDirectory(t *testing.T) {
	home := t.TempDir()
	program := filepath.Join(home, "namesrv")
	if err := os.WriteFile(program, nil, 0o755); err != nil {
		t.Fatal(err)
	}
	loaded, _ := settings.Load(settings.Source{Home: home})
	cfg := &config.Config{Settings: loaded, Logger: hclog.NewNullLogger(), DataDir: filepath.Join(program, "raft")}
	for name, err := range map[string]error{"start": createDataDir(cfg.DataDir), "check": checkDataDir(cfg)} {
		if err == nil || !strings.Contains(err.Error(), "because "+program+" is a file: choose another directory") {
			t.Errorf("%s: %v", name, err)
		}
	}
	cfg.DataDir = filepath.Join(home, "data")
	if _, err := bootstrapSettings(cfg); err != nil {
		t.Errorf("with another data directory: %v", err)
	}
}

// withIdentity returns the configuration of a server without flags, whose data directory has the given identity.
func withIdentity(t *testing.T, id disk.Identity) *config.Config {
	t.Helper()
	cfg := newConfig(t, nil)
	cfg.PeerListen.Port, cfg.PeerAdvertise.Port, cfg.DefaultsToLoopback = 9875, 9875, true
	cfg.NotGiven = []string{config.FlagPeerListen}
	dir, err := disk.Open(cfg.DataDir, "ns1", cfg.Logger)
	if err != nil {
		t.Fatal(err)
	}
	id.NodeID, id.MemberID = "ns1", dir.Identity().MemberID
	if err := errors.Join(dir.ChangeIdentity(func(stored *disk.Identity) { *stored = id }), dir.Close()); err != nil {
		t.Fatal(err)
	}
	return cfg
}

func TestMemberKeepsItsPeerPort(t *testing.T) {
	const local = "127.0.0.1:9875"
	member := disk.Identity{UUID: "c", Address: "ns1:9875", HasRemotePeers: true}
	recovered := disk.Identity{UUID: "c", HasRemotePeers: true}
	advertise := func(c *config.Config) { c.PeerAdvertise.Host, c.PeerAdvertiseGiven = "new", true }
	nothing := func(*config.Config) {}
	for name, tt := range map[string]struct {
		id                disk.Identity
		set               func(*config.Config)
		listen, advertise string
	}{
		"member":           {member, nothing, "0.0.0.0:9875", "ns1:9875"},
		"moved member":     {member, advertise, "0.0.0.0:9875", "new:9875"},
		"--peer-listen":    {member, func(c *config.Config) { c.DefaultsToLoopback = false }, local, local},
		"recovered member": {recovered, advertise, "0.0.0.0:9875", "new:9875"},
		"rehearsal":        {recovered, nothing, local, local},
		"shrunk cluster":   {disk.Identity{UUID: "c", Address: "ns1:9875"}, nothing, local, local},
	} {
		cfg := withIdentity(t, tt.id)
		cfg.PeerSecretFile = "peer.secret"
		tt.set(cfg)
		err := keepPeerPort(cfg)
		if err != nil || cfg.PeerListen.String() != tt.listen || cfg.PeerAdvertise.String() != tt.advertise {
			t.Errorf("%s: listens on %s and advertises %s (%v), want %s and %s",
				name, cfg.PeerListen, cfg.PeerAdvertise, err, tt.listen, tt.advertise)
		}
		if mayMove := slices.Contains(cfg.NotGiven, config.FlagPeerListen); mayMove != (tt.listen == local) {
			t.Errorf("%s: the port may move: %v", name, mayMove)
		}
	}
}

func TestRecoveredPeerStartsWithoutSettings(t *testing.T) {
	lost := map[string]string{"ns2": "ns2:9875"}
	cfg := withIdentity(t, disk.Identity{UUID: "c", Address: "ns1:9875", HasRemotePeers: true, Lost: lost})
	if err := keepPeerPort(cfg); err != nil || !cfg.PeerListen.Loopback() {
		t.Errorf("listens on %s: %v", cfg.PeerListen, err)
	}
}

func TestMemberThatHasLostItsSettingsIsRefused(t *testing.T) {
	cfg := withIdentity(t, disk.Identity{UUID: "c", Address: "ns1:9875", HasRemotePeers: true})
	checkErr := Check(cfg)
	_, startErr := checkStart(cfg)
	for name, err := range map[string]error{"check": checkErr, "start": startErr} {
		if err == nil || !strings.Contains(err.Error(), "at ns1:9875, but the settings are those of a single server") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestNodeIDIsFreeUntilThePeerJoins corrects the --node-id or the host name of a peer that was started as ns1.
func TestNodeIDIsFreeUntilThePeerJoins(t *testing.T) {
	for name, isGiven := range map[string]bool{"--node-id": true, "host name": false} {
		t.Run(name, func(t *testing.T) {
			cfg := newConfig(t, nil)
			cfg.DataDir, cfg.NodeID, cfg.NodeIDGiven = withIdentity(t, disk.Identity{}).DataDir, "ns2", isGiven
			if err := Check(cfg); err != nil {
				t.Fatal(err)
			}
			if err := startPeer(t, cfg)(); err != nil {
				t.Fatal(err)
			}
			if id := disk.ReadIdentity(cfg.DataDir); id.NodeID != "ns2" || !strings.HasPrefix(id.MemberID, "ns2-") {
				t.Errorf("%+v, want the identity of ns2", id)
			}
			cfg.NodeID = "ns3"
			if err := Check(cfg); (err != nil) != isGiven {
				t.Errorf("a member under another name: %v", err)
			}
		})
	}
}
