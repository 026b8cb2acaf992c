package config

import (
	"namesrv/internal/certwatch"
	"namesrv/internal/hostport"
	"namesrv/internal/settings"
	"namesrv/internal/system"
)

// These aliases let other modules name the types in [Config] and in the configurations of cluster and remoting.
type (
	// Addr is a HOST:PORT address.
	Addr = hostport.Addr
	// Settings holds the values of the Apache NameServer's settings.
	Settings = settings.Settings
	// Network provides a peer's network access.
	Network = system.Network
	// Disk performs a peer's disk writes.
	Disk = system.Disk
	// CertificateInventory tracks the expiry of certificates.
	CertificateInventory = certwatch.Inventory
	// Certificate is an entry of a [CertificateInventory].
	Certificate = certwatch.Certificate
)
