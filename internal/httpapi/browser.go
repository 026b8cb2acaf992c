package httpapi

import (
	"net"
	"net/http"
	"net/netip"
	"strings"
)

// Any website that is open in a browser can send requests to the HTTP port of this server. The functions in this file
// recognize such requests, so that the server can refuse them. Programs such as curl are not affected, because they
// send neither Origin nor Sec-Fetch-Site headers.

// originCheck detects requests that a browser sends on behalf of pages from other sites.
var originCheck = http.NewCrossOriginProtection()

// fromOtherSite reports whether a browser has sent r on behalf of a page from another site. Unlike
// http.CrossOriginProtection, it also detects GET requests. The page could not read the responses, but could overload
// this server, for example by requesting backups.
func fromOtherSite(r *http.Request) bool {
	checked := *r
	checked.Method = http.MethodPost
	return originCheck.Check(&checked) != nil
}

// namesLoopback reports whether the Host header of r is localhost or a loopback address. The port does not matter,
// because requests can come through an SSH tunnel.
//
// This check prevents DNS rebinding: a page from evil.example can make its own host name resolve to 127.0.0.1. The
// browser then allows the page to use this server, and only the Host header still contains the name evil.example.
func namesLoopback(r *http.Request) bool {
	host := r.Host
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	if strings.EqualFold(host, "localhost") {
		return true
	}
	ip, err := netip.ParseAddr(strings.Trim(host, "[]"))
	return err == nil && ip.Zone() == "" && ip.Unmap().IsLoopback() // refuse addresses with an IPv6 zone, because a zone can be any text, even a host name
}
