package findings

import "namesrv/internal/settings"

// effectOfDifference says what it affects if the peers differ in a setting. It is "" for a setting of a later release.
func effectOfDifference(name string) string {
	switch name {
	case settings.AccessIgnore:
		return "A peer with --access-ignore-policy enforces no access policy, so its callers can write to the whole cluster."
	case settings.TrustedNetwork:
		return "Anybody who can reach the peer port of a peer with --peer-network-trusted can pose as a member."
	case settings.ChangesFrom, settings.ConfigBlackList:
		return "A write that one peer refuses can be accepted by another, and can then affect the whole cluster."
	case settings.ReadConsistency, settings.OnNoLeader, settings.NeedWaitForService, settings.WaitSecondsForService:
		return "Clients can get different responses depending on which peer they query."
	case settings.RaftProfile:
		return "The peers use different timeouts, which can cause needless elections or a slow failover."
	case settings.ScanInterval:
		return "How soon a broker that has timed out is removed depends on which peer leads."
	case settings.MaxIdleSeconds, settings.ShutdownGracefully, settings.ShutdownWaitSeconds:
		return "When a client's connection is closed depends on which peer it uses."
	case settings.TLSServerMode, settings.TLSTestMode, settings.TLSServerCert, settings.TLSServerClientAuth,
		settings.TLSServerVerify, settings.TLSServerTrust, settings.TLSProtocols, settings.TLSCiphers:
		return "Whether a client can connect, and how its connection is secured, can depend on which peer it uses."
	case settings.BrokerAccessKey, settings.TLSEnable, settings.TLSClientCert, settings.TLSClientVerify, settings.TLSClientTrust:
		return "Whether requests reach a broker, and how they are secured, can depend on which peer sends them."
	}
	return ""
}
