package views

import (
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
)

// MaxAddress is the largest length of an address in a view.
const MaxAddress = 255

// hostText also keeps out commas and quotation marks, at which the Go client splits addresses.
var hostText = regexp.MustCompile(`^([\w.-]+|\[[\w.:%]+\])$`)

// CheckAddress returns an error if clients cannot connect to an address.
func CheckAddress(addr string) error {
	host, port := split(addr)
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 || len(addr) > MaxAddress || !hostText.MatchString(host) {
		return errors.New("is not of the form HOST:PORT, with a port from 1 to 65535")
	}
	if ip, err := netip.ParseAddr(strings.Trim(host, "[]")); err == nil && ip.IsUnspecified() {
		return errors.New("is a wildcard address, which clients cannot connect to")
	}
	return nil
}

// split divides an address at its last colon, as RocketMQ does. Brokers register IPv6 addresses with and without brackets.
func split(addr string) (host, port string) {
	host, port, _ = strings.CutLast(addr, ":")
	return host, port
}

// CheckMapping returns an error unless key is a registered address or a pattern, and value is an address for it.
func CheckMapping(key, value string) error {
	host, port := split(key)
	if _, err := strconv.ParseUint(port, 10, 16); err != nil && port != "*" || host == "" || len(key) > MaxAddress || strings.ContainsAny(key, " \t\r\n,/") {
		return fmt.Errorf("%q is neither a registered address, such as 10.0.4.10:10911, nor a pattern, such as 10.0.4.*:*", key)
	}
	stars := strings.Count(host, "*")
	if stars > 1 {
		return fmt.Errorf("the host in %q may have only one *", key)
	}
	if toHost, toPort := split(value); stars == 0 && (strings.Contains(toHost, "*") || port != "*" && strings.Contains(toPort, "*")) {
		return fmt.Errorf("the * in %q has no matching * in %q", value, key)
	}
	if err := CheckAddress(strings.ReplaceAll(value, "*", "1")); err != nil {
		return fmt.Errorf("%q %w", value, err)
	}
	return nil
}

// pattern maps many registered addresses. Its host can contain one *, and its port can be *.
type pattern struct {
	before, after  string // the host, divided at its *
	anyHost        bool   // the host has a *
	port           string
	toHost, toPort string
}

func newPattern(key, value string) (p pattern) {
	var host string
	host, p.port = split(key)
	p.before, p.after, p.anyHost = strings.Cut(host, "*")
	p.toHost, p.toPort = split(value)
	return p
}

// fixed returns how many characters of the pattern are no *.
func (p pattern) fixed() int {
	return len(p.before) + len(p.after) + len(strings.TrimPrefix(p.port, "*"))
}

// apply returns the address for a registered one. A * in the new host stands for the text that the * in the old host has
// matched. A * in the new port stands for the old port if the pattern accepts any, and otherwise for that text, too.
func (p pattern) apply(registered string) (addr string, ok bool) {
	host, port := split(registered)
	rest, begins := strings.CutPrefix(host, p.before)
	matched, ends := strings.CutSuffix(rest, p.after)
	if !begins || !ends || matched != "" && !p.anyHost || p.port != "*" && p.port != port {
		return "", false
	}
	if p.port != "*" {
		port = matched
	}
	addr = strings.ReplaceAll(p.toHost, "*", matched) + ":" + strings.ReplaceAll(p.toPort, "*", port)
	return addr, CheckAddress(addr) == nil
}
