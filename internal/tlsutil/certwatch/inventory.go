package certwatch

import (
	"crypto/x509"
	"slices"
	"sync"
	"time"
)

// Inventory lists the certificates of one peer. It is safe for concurrent use, and the zero value is ready for use.
// A nil Inventory records nothing.
type Inventory struct {
	mu               sync.Mutex // guards the fields below
	sources          []func() []Certificate
	clients, brokers sightings
}

// Watch adds a function that returns the certificates that are currently loaded from some files.
func (v *Inventory) Watch(source func() []Certificate) {
	if v == nil {
		return
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.sources = append(v.sources, source)
}

// SawClient records the verified chains of a client. Call closed, once or more, when its connection has ended.
func (v *Inventory) SawClient(host string, chains [][]*x509.Certificate) (closed func()) {
	if v == nil || len(chains) == 0 {
		return func() {}
	}
	s := newSighting(ClientPort, host, chains)
	v.mu.Lock()
	defer v.mu.Unlock()
	if i := slices.IndexFunc(v.clients, s.isSame); i >= 0 {
		s = v.clients[i]
	} else {
		v.clients.add(s)
	}
	s.From = host
	s.open++
	return sync.OnceFunc(func() {
		v.mu.Lock()
		defer v.mu.Unlock()
		s.open--
		s.last = time.Now()
	})
}

// SawBroker records the verified chains of the broker at an address, in place of its previous ones.
func (v *Inventory) SawBroker(addr string, chains [][]*x509.Certificate) {
	if v == nil || len(chains) == 0 {
		return
	}
	s := newSighting(Brokers, addr, chains)
	v.mu.Lock()
	defer v.mu.Unlock()
	v.brokers = slices.DeleteFunc(v.brokers, func(old *sighting) bool { return old.From == addr })
	v.brokers.add(s)
}

// List returns the certificates of each use and kind that expire first.
func (v *Inventory) List() []Certificate {
	if v == nil {
		return nil
	}
	v.mu.Lock()
	v.clients.dropReplaced()
	all, sources := slices.Concat(v.clients.list(), v.brokers.list()), v.sources
	v.mu.Unlock()
	for _, source := range sources {
		all = append(all, source()...)
	}
	return all
}
