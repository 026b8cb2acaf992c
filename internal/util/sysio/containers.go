package sysio

import (
	"io/fs"
	"net"
	"net/netip"
	"os"
	"regexp"
	"strings"
)

var containerBridges = regexp.MustCompile(`^(docker\d+|br-[0-9a-f]{12}|(cni-)?podman\d+)$`)

// ContainerNetworks returns the subnets of the Docker and Podman networks that this process is attached to: those of its
// own container, or the engine's bridges if it uses the host's network. Unreadable interfaces are skipped.
func ContainerNetworks() (networks []netip.Prefix) {
	interfaces, _ := net.Interfaces()
	for _, i := range interfaces {
		if !isContainerInterface(os.DirFS("/"), i.Name) {
			continue
		}
		addrs, _ := i.Addrs()
		for _, addr := range addrs {
			if p, err := netip.ParsePrefix(addr.String()); err == nil && p.Addr().IsGlobalUnicast() {
				networks = append(networks, p.Masked())
			}
		}
	}
	return networks
}

func isContainerInterface(root fs.FS, name string) bool {
	if containerBridges.MatchString(name) {
		return true
	}
	exists := func(path string) bool {
		_, err := fs.Stat(root, path)
		return err == nil
	}
	if !exists(".dockerenv") && !exists("run/.containerenv") {
		return false
	}
	read := func(attribute string) string {
		text, _ := fs.ReadFile(root, "sys/class/net/"+name+"/"+attribute)
		return strings.TrimSpace(string(text))
	}
	// A veth device is linked to its other end. VLANs are linked too, but have a device type. Tunnels have the link 0.
	link := read("iflink")
	return link != read("ifindex") && link != "0" && !strings.Contains(read("uevent"), "DEVTYPE=")
}
