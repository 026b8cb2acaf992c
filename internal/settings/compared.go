package settings

import (
	"cmp"
	"slices"
	"strings"

	"namesrv/internal/util/input"
)

// perPeer contains the settings that are meant to differ. Peers compare all others that have an effect and are not replicated.
var perPeer = []string{
	// Names and addresses
	NodeID, Listen, BindAddress, ListenPort, Advertise, PeerListen, PeerAdvertise, AdminListen, ControlListen,
	ControllerPeers, ControllerSelf,
	// What depends on the host, its size or its supervisor
	DataDir, ControllerStore, ConfigStorePath, TLSConfigFile, BackupDir, BackupInterval, BackupKeep, LogLevel, LogJSON,
	MaxConnections, HighWaterMark, OnRemoved,
	// What only a new peer uses
	BootstrapExpect, Join, KVConfigPath, AccessPolicy,
	// Credentials. Handshakes and other findings check those that must match.
	PeerSecretFile, PeerCA, PeerCert, PeerKey, AccessKeys, TLSServerKey, TLSClientKey,
	// What depends on AdminListen
	AdminTokenFile, AdminCert, AdminKey,
}

// sameOnReplicas contains the settings in which not even a replica in another region has a reason to differ.
var sameOnReplicas = []string{AccessIgnore, TrustedNetwork, OnNoLeader, TLSServerMode, TLSServerClientAuth,
	NeedWaitForService, WaitSecondsForService, MaxIdleSeconds, ScanInterval, ShutdownGracefully}

// IsCompared reports whether each peer has its own value for a setting, which should be the same on all voters.
func (k Key) IsCompared() bool {
	return !k.Cluster && !k.NoEffect && !k.Secret && !slices.Contains(perPeer, k.Name)
}

// IsComparedOnReplicas reports whether replicas should have the voters' value too.
func (k Key) IsComparedOnReplicas() bool { return slices.Contains(sameOnReplicas, k.Name) }

// AnyValue replaces a value in Settings.Compared if it only matters whether there is one.
const AnyValue = "a value"

// Compared returns the settings that peers compare. Defaults are filled in and lists are sorted, so that values with the
// same effect are equal.
func (s Settings) Compared() map[string]string {
	values := make(map[string]string)
	for _, key := range table {
		if !key.IsCompared() {
			continue
		}
		value := cmp.Or(s.Text(key.Name), key.DefaultText())
		switch namesLocalObject := IsPath(key.Name) || key.Name == BrokerAccessKey; {
		case namesLocalObject && value != "":
			value = AnyValue
		case derivedDefaults[key.Name] != "": // a keyword
			value = strings.ToLower(value)
		default:
			value = strings.Join(slices.Compact(slices.Sorted(slices.Values(input.List(value)))), ",")
		}
		values[key.Name] = value
	}
	return values
}

// ComparedByOldPeers returns exactly the values that 1.10.0 compares. It would report any other name as a difference.
func (s Settings) ComparedByOldPeers() map[string]string {
	values := make(map[string]string)
	for _, name := range []string{ReadConsistency, OnNoLeader, RaftProfile, TLSServerMode, TLSServerClientAuth,
		NeedWaitForService, WaitSecondsForService, MaxIdleSeconds, ScanInterval, ShutdownGracefully} {
		values[name], _ = s.Value(name)
	}
	return values
}
