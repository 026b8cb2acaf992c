package web

import (
	"crypto/sha256"
	"encoding/hex"
	"iter"
	"net/url"
	"strings"
)

// Some names cannot be part of a URL path: proxies reject long URLs, browsers resolve "." and "..", and http.ServeMux
// takes "%2F" for a trailing slash. Links to such an object use an alias.
const (
	digestPrefix = "~sha256-" // followed by the digest of a long name, which must be known to be resolved
	hexPrefix    = "~hex-"    // followed by a short name in hexadecimal
)

func digestOf(name string) string {
	sum := sha256.Sum256([]byte(name))
	return hex.EncodeToString(sum[:16])
}

// pathSegment returns a name, or its alias, as a part of a URL path. A name that looks like an alias gets one too,
// because it could otherwise lead to another object's page.
func pathSegment(name string) string {
	looksLikeAlias := strings.HasPrefix(name, digestPrefix) || strings.HasPrefix(name, hexPrefix)
	switch {
	case len(name) > maxName:
		return digestPrefix + digestOf(name)
	case name == "." || name == ".." || name == "/" || looksLikeAlias:
		return hexPrefix + hex.EncodeToString([]byte(name))
	}
	return url.PathEscape(name)
}

// resolveAlias replaces an alias in the request's path with the name that it stands for.
func (v *pageRequest) resolveAlias() error {
	if digits, isAlias := strings.CutPrefix(v.path("name"), hexPrefix); isAlias {
		if name, err := hex.DecodeString(digits); err == nil && len(name) > 0 {
			v.path = func(string) string { return string(name) }
		}
		return nil
	}
	digest, isAlias := strings.CutPrefix(v.path("name"), digestPrefix)
	if !isAlias {
		return nil
	}
	for name := range v.knownNames() {
		if len(name) > maxName && digestOf(name) == digest {
			v.path = func(string) string { return name }
			return nil
		}
	}
	return notFound("This link stands for a name that is neither registered nor in the event history.")
}

// knownNames returns the names of all objects that have a page, with duplicates.
func (v *pageRequest) knownNames() iter.Seq[string] {
	return func(yield func(string) bool) {
		for g := range v.State.BrokerGroups() {
			if !yield(g.Name) {
				return
			}
		}
		for ns := range v.State.Namespaces() {
			if !yield(ns.Name) {
				return
			}
		}
		for t := range v.State.Topics() {
			if !yield(t.Name) {
				return
			}
		}
		for o := range v.pastObjects() {
			if !yield(o.Name) {
				return
			}
		}
	}
}
