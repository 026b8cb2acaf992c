package hostport

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"
)

// Addr is a host and a TCP port.
type Addr struct {
	Host string // host name or IP address without brackets; "" means all network interfaces
	Port int    // TCP port; 0 lets the system choose a free one
}

// Parse parses an address of the form HOST:PORT, [IPv6]:PORT or :PORT. The host gets lower case letters, so that equal
// addresses can be compared with ==.
func Parse(text string) (Addr, error) {
	host, service, err := net.SplitHostPort(text)
	if err != nil {
		if at := strings.LastIndexByte(text, ':'); at > 0 && strings.Contains(text[:at], ":") {
			if _, err := netip.ParseAddr(text[:at]); err == nil {
				return Addr{}, fmt.Errorf("%q is not of the form HOST:PORT: an IPv6 address needs brackets, as in [%s]%s", text, text[:at], text[at:])
			}
		}
		return Addr{}, fmt.Errorf("%q is not of the form HOST:PORT", text)
	}
	port, err := strconv.ParseUint(service, 10, 16)
	if err != nil {
		return Addr{}, fmt.Errorf("%q: the port must be a number from 0 to 65535", text)
	}
	if strings.ContainsAny(host, " \t,;/@") {
		return Addr{}, fmt.Errorf("%q: the host name contains a character that is not allowed", text)
	}
	return Addr{Host: strings.ToLower(host), Port: int(port)}, nil
}

// ParseWithDefault parses HOST[:PORT]. An IPv6 address always needs brackets, because its last group could be a port.
func ParseWithDefault(text string, port int) (Addr, error) {
	if ip, err := netip.ParseAddr(text); err == nil && ip.Is6() {
		return Addr{}, fmt.Errorf("%q: an IPv6 address needs brackets, as in [ADDRESS] or [ADDRESS]:PORT", text)
	}
	isNumber := strings.Trim(text, "0123456789") == ""
	if lacksPort := !strings.Contains(text, ":") || strings.HasSuffix(text, "]"); lacksPort && !isNumber {
		text = fmt.Sprintf("%s:%d", text, port)
	}
	return Parse(text)
}

// String returns HOST:PORT, with brackets around an IPv6 address.
func (a Addr) String() string { return net.JoinHostPort(a.Host, strconv.Itoa(a.Port)) }

// Unspecified reports whether the address means all network interfaces, as 0.0.0.0 and [::] do.
func (a Addr) Unspecified() bool {
	ip, err := netip.ParseAddr(a.Host)
	return a.Host == "" || err == nil && ip.Unmap().IsUnspecified()
}

// Loopback reports whether only programs on this machine can reach the address.
func (a Addr) Loopback() bool {
	ip, err := netip.ParseAddr(a.Host)
	return a.Host == "localhost" || err == nil && ip.Unmap().IsLoopback()
}

// CheckReachable returns an error if other machines cannot connect to the address, because it has port 0 or means all
// network interfaces.
func (a Addr) CheckReachable() error {
	switch {
	case a.Unspecified():
		return fmt.Errorf("%s is not an address that others can connect to: specify a host name or IP address of "+
			"this peer", a)
	case a.Port == 0:
		return errors.New("port 0 cannot be advertised: specify the port that others connect to")
	}
	return nil
}
