package serve

import (
	"cmp"
	"net"
	"os"
	"regexp"
	"strings"

	"namesrv/internal/util/hostport"
)

// The defaults in this file come from the machine, so they must be valid whatever its name is.

var (
	notInNames = regexp.MustCompile(`[^A-Za-z0-9._-]`)
	hostNames  = regexp.MustCompile(`^[A-Za-z0-9._-]+$`)

	containerIDs = regexp.MustCompile(`^[0-9a-f]{12}$`) // the default host names of Docker and Podman

	hostname = os.Hostname // replaced in tests
)

// defaultNodeID turns a host name into a valid node ID.
func defaultNodeID(host string) string {
	const maxLength = 64
	id := strings.TrimLeft(notInNames.ReplaceAllString(host, "-"), "._-")
	return cmp.Or(id[:min(len(id), maxLength)], "namesrv")
}

// defaultHost returns the host name if it can be part of an address, and otherwise an IP address of this machine.
func defaultHost(host string) string {
	if hostNames.MatchString(host) && !(hostport.Addr{Host: host}).Unspecified() {
		return strings.ToLower(host)
	}
	addrs, _ := net.InterfaceAddrs() // without them, only loopback is known to work
	for _, addr := range addrs {
		if network, ok := addr.(*net.IPNet); ok && network.IP.IsGlobalUnicast() {
			return network.IP.String()
		}
	}
	return "127.0.0.1"
}
