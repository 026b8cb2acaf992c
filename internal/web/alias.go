package web

import (
	"crypto/sha256"
	"encoding/hex"
	"iter"
	"strings"
)

// Some names cannot be part of a URL path: proxies reject long URLs, and browsers resolve "." and "..". Links to such
// an object use an alias, which is aliasPrefix followed by the digest of the name.
const aliasPrefix = "~sha256-"

func digestOf(name string) string {
	sum := sha256.Sum256([]byte(name))
	return hex.EncodeToString(sum[:16])
}

// needsAlias is also true for a name that looks like an alias, which could otherwise lead to another object's page.
func needsAlias(name string) bool {
	return len(name) > maxName || name == "." || name == ".." || strings.HasPrefix(name, aliasPrefix)
}

// resolveAlias replaces an alias in the request's path with the name that it stands for.
func (v *pageRequest) resolveAlias() error {
	digest, isAlias := strings.CutPrefix(v.path("name"), aliasPrefix)
	if !isAlias {
		return nil
	}
	for name := range v.knownNames() {
		if needsAlias(name) && digestOf(name) == digest {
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
