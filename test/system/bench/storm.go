package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"namesrv/test/system/harness"
)

var (
	fleetStorm     = fleet{brokers: clusterSize, topics: 1000, clients: 3000, hasRSA: true}
	fleetBusyStorm = fleet{brokers: clusterSize, topics: 1000, clients: 200, hasRSA: true, busy: 1000}
)

// javaTLS accepts any certificate, like the Java client by default.
var javaTLS = &tls.Config{InsecureSkipVerify: true, CurvePreferences: []tls.CurveID{tls.X25519}}

const (
	bystanders     = 10 // established clients, which keep querying during the storm
	bystanderPause = 50 * time.Millisecond
	stormLimit     = 45 * time.Second
)

// storm is a run in which all clients of a fleet connect to one server at once, as when a floating IP has moved.
type storm struct {
	play
	served atomic.Int64 // new clients that have got a route
	tries  tally        // their requests
}

// playStorm measures a storm of TLS clients. Each server is limited to one CPU, as in the Compose files.
func playStorm(ctx context.Context, f fleet, tables []table, s site, add addFunc) error {
	ctx, cancel := context.WithCancel(ctx)
	p := &storm{fleet: f, tables: tables}
	defer func() { cancel(); p.running.Wait() }()
	lift, err := harness.LimitToOneCPU(s.pids...)
	if err != nil {
		return err
	}
	lift = sync.OnceFunc(lift)
	defer lift()
	if err := p.registerAll(ctx, s); err != nil {
		return err
	}
	stopBystanders, err := p.startBystanders(ctx, s)
	if err != nil {
		return err
	}
	firstTerm, termErr := s.highest(ctx, metricTerm)
	before, cpuErr := s.cpu()
	if err := cmp.Or(termErr, cpuErr); err != nil {
		return err
	}
	began, earlier := time.Now(), len(p.queries.timesSoFar())
	p.connectAll(ctx, s)
	took, queries := time.Since(began), len(p.queries.timesSoFar())-earlier
	add("until every new client has a route (s)", took.Seconds())
	stopBystanders()
	lift() // an overwhelmed server recovers sooner
	after, cpuErr := s.cpu()
	lastTerm, termErr := s.highest(ctx, metricTerm)
	_, peak, peakErr := s.usage()
	add("new clients without a route", float64(p.clients-int(p.served.Load())))
	add("attempts of new clients that failed", float64(p.tries.failed))
	add("slowest query of an established client (ms)", slices.Max(append(p.queries.times, 0)).Seconds()*1000)
	add("failed queries of established clients", float64(p.queries.failed))
	add("Raft elections", lastTerm-firstTerm)
	add("queries of established clients per second", float64(queries)/took.Seconds())
	add(rowBurstCPU, (after-before).Seconds()*1000/float64(p.clients))
	add(rowFleetPeak, float64(peak)/(1<<20))
	return cmp.Or(ctx.Err(), cpuErr, termErr, peakErr, p.tries.ownFault, p.queries.check("queries"), p.removeBrokers(ctx, s))
}

// startBystanders connects the established clients, and lets them query until stop is called.
func (p *storm) startBystanders(ctx context.Context, s site) (stop func(), err error) {
	querying, cancel := context.WithCancel(ctx)
	clients := make([]*client, bystanders+p.busy)
	for i := range clients {
		c := p.newClient(p.clients+i, s.serverOf(0))
		if i < bystanders {
			c.tls = javaTLS
		}
		if _, err := c.route(ctx, c.topics[0]); err != nil {
			cancel()
			return nil, fmt.Errorf("connect before the storm: %w", err)
		}
		clients[i] = c
	}
	for i, c := range clients {
		var pause time.Duration
		if i < bystanders {
			pause = bystanderPause
		}
		p.running.Go(func() {
			for sleepUntil(querying, time.Now().Add(pause)) {
				p.query(ctx, c, c.topics[:1])
			}
		})
	}
	return func() { cancel(); p.running.Wait() }, nil
}

// connectAll returns when every client has got a route, or after stormLimit. A client that times out tries again at
// once, on a new connection.
func (p *storm) connectAll(ctx context.Context, s site) {
	end := time.Now().Add(stormLimit)
	var connecting sync.WaitGroup
	for i := range p.clients {
		c := p.newClient(i, s.serverOf(i))
		c.tls = javaTLS
		connecting.Go(func() {
			for ctx.Err() == nil && time.Now().Before(end) {
				begin := time.Now()
				_, err := c.route(ctx, c.topics[0])
				if p.tries.request(begin, err); err == nil {
					p.served.Add(1)
					return
				}
			}
		})
		if p.busy == 0 { // yielding to busy connections would turn the burst into a trickle
			runtime.Gosched() // otherwise, the established clients would wait behind the new ones in this process
		}
	}
	connecting.Wait()
}

// useRSA gives servers an RSA-2048 certificate, which is what the Apache NameServer creates for itself.
func useRSA(dir string, nodes ...*harness.Node) error {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		return err
	}
	template := &x509.Certificate{NotBefore: time.Now(), NotAfter: time.Now().AddDate(1, 0, 0)}
	cert, certErr := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	private, keyErr := x509.MarshalPKCS8PrivateKey(key)
	if err := cmp.Or(certErr, keyErr); err != nil {
		return err
	}
	certFile, keyFile := filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem")
	properties := filepath.Join(dir, "tls.properties")
	for _, n := range nodes {
		n.AddFlags("-c", properties)
	}
	const text = "tls.test.mode.enable=false\ntls.server.certPath=%s\ntls.server.keyPath=%s\n"
	return errors.Join(
		os.WriteFile(certFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert}), 0o600),
		os.WriteFile(keyFile, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}), 0o600),
		os.WriteFile(properties, fmt.Appendf(nil, text, certFile, keyFile), 0o600),
	)
}
