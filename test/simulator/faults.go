package simulator

import (
	"syscall"
	"time"

	"namesrv/internal/util/sysio"
	"namesrv/test/simulator/network"
)

// Stop sends SIGTERM to a peer or a broker.
func Stop(name string) Step {
	return step("Stop", func(w *world) func() { return w.program(name).halt(stopped) }, name)
}

// Crash sends SIGKILL to a peer or a broker.
func Crash(name string) Step {
	return step("Crash", func(w *world) func() { return w.program(name).halt(killed) }, name)
}

// PowerOff turns the host of a peer or a broker off, with all its programs.
func PowerOff(name string) Step {
	return step("PowerOff", func(w *world) func() {
		h := w.program(name).machine()
		w.expectUnnoticed(h)
		undo := []func(){w.net.Cut(func(from, to *network.Host) bool { return from == h || to == h })}
		for _, p := range w.peers {
			if p.host == h {
				undo = append(undo, p.halt(vanished))
			}
		}
		for _, b := range w.brokers {
			if b.host == h {
				undo = append(undo, b.halt(vanished))
			}
		}
		return func() {
			for _, do := range undo {
				do()
			}
		}
	}, name)
}

// Hang pauses the process of a broker. Its kernel still accepts connections and data.
func Hang(broker string) Step {
	return step("Hang", func(w *world) func() {
		r := w.broker(broker).run
		if !r.isAlive() {
			return nil
		}
		r.dies(vanished)
		r.resumed, r.hasHung = make(chan struct{}), true
		return func() {
			close(r.resumed)
			if r.resumed = nil; r.isOnline {
				r.booted()
			}
		}
	}, broker)
}

// Pause sends SIGSTOP to a peer, and SIGCONT at the end. Its timers keep running, but nothing leaves or enters it.
func Pause(peer string) Step {
	return step("Pause", func(w *world) func() {
		p := w.peer(peer)
		if !p.isActive() {
			return nil
		}
		p.run.Pause()
		return w.fault(p.run.Resume)
	}, peer)
}

// Move ends a broker without a word, and starts it on a new host, like a pod whose node has failed.
func Move(broker string) Step {
	return step("Move", func(w *world) func() {
		b := w.broker(broker)
		restart := b.halt(vanished)
		b.run.hasMoved = true
		b.host = w.net.AddHost(b.host.Name+"-"+b.name, b.host.Site)
		return restart
	}, broker)
}

// Forget makes a proxy forget the open connections of a peer or a broker. New ones work.
func Forget(name string) Step {
	return action("Forget", func(w *world) {
		defer w.fault(func() {})()
		w.program(name).forget()
		w.sleep(w.ctx, forgetTime)
	}, name)
}

// forgetTime is how long a broker can need to notice that a connection is forgotten.
const forgetTime = registerPeriod + registerLimit

func cut(kind string, drops func(*world) network.Filter, args ...any) Step {
	return step(kind, func(w *world) func() { return w.fault(w.net.Cut(drops(w))) }, args...)
}

// Cut drops all packets between the hosts of two programs. The name "*" stands for all hosts.
func Cut(a, b string) Step {
	return cut("Cut", func(w *world) network.Filter {
		drops := w.between(a, b)
		return func(from, to *network.Host) bool { return drops(from, to) || drops(to, from) }
	}, a, b)
}

// CutOneWay is like Cut, but lets the packets pass in the other direction.
func CutOneWay(from, to string) Step {
	return cut("CutOneWay", func(w *world) network.Filter { return w.between(from, to) }, from, to)
}

// Refuse makes a firewall reset and refuse the connections between two peers, so that each takes the other for crashed.
func Refuse(a, b string) Step {
	return step("Refuse", func(w *world) func() {
		drops := w.between(a, b)
		heal := w.net.Refuse(func(from, to *network.Host) bool { return drops(from, to) || drops(to, from) })
		if run := w.peer(a).run; run != nil {
			run.Reset(w.peer(b).host)
		}
		return w.fault(heal)
	}, a, b)
}

// Block resets the connections that one peer has opened to another, and drops new ones. The other peer can still connect
// to the first. "*" stands for all peers.
func Block(from, to string) Step {
	return step("Block", func(w *world) func() {
		heal := w.net.Firewall(peerPort, w.between(from, to))
		for _, p := range w.peers {
			if p.run != nil {
				p.run.ResetBlocked()
			}
		}
		return w.fault(heal)
	}, from, to)
}

// CutSite drops the packets that leave a site, and unless oneWay is set, also those that enter it.
func CutSite(site int, oneWay bool) Step {
	return cut("CutSite", func(*world) network.Filter {
		return func(from, to *network.Host) bool {
			return from.Site != to.Site && (from.Site == site || !oneWay && to.Site == site)
		}
	}, site, oneWay)
}

// Isolate partitions a peer from the other peers, but not from brokers and clients on other hosts.
func Isolate(peer string) Step {
	return step("Isolate", func(w *world) func() { return w.fault(w.peer(peer).partition()) }, peer)
}

// Sever is like Isolate, but resets the peer's connections to the others at the end, as a restarting proxy does.
func Sever(peer string) Step {
	return step("Sever", func(w *world) func() {
		p := w.peer(peer)
		heal := p.partition()
		return w.fault(func() {
			for _, other := range w.peers {
				if p.run != nil && other != p {
					p.run.Reset(other.host)
				}
			}
			heal()
		})
	}, peer)
}

// Outage drops all packets between hosts.
func Outage() Step {
	return cut("Outage", func(w *world) network.Filter { return w.between("*", "*") })
}

// Narrow drops the packets above 1400 bytes between the hosts of two programs, as a wrong MTU does. "*" stands for all hosts.
func Narrow(a, b string) Step {
	return step("Narrow", func(w *world) func() {
		drops := w.between(a, b)
		return w.fault(w.net.Narrow(func(from, to *network.Host) bool { return drops(from, to) || drops(to, from) }))
	}, a, b)
}

// SlowDNS lets each lookup take 5 s, as when the first server in resolv.conf drops all queries.
func SlowDNS() Step {
	return step("SlowDNS", func(w *world) func() { return w.breakDNS(network.Resolver{Delay: 5 * time.Second}) })
}

// breakDNS counts a fault until the result is called and the lookups that began before that have ended.
func (w *world) breakDNS(resolver network.Resolver) func() {
	heal, end := w.net.Resolve(resolver), w.fault(func() {})
	return func() {
		heal()
		w.sleep(w.ctx, resolver.Delay)
		end()
	}
}

// NoDNS lets each lookup fail after 10 s.
func NoDNS() Step {
	return step("NoDNS", func(w *world) func() {
		if w.withoutDNS++; w.withoutDNS == 1 {
			w.lostDNS = time.Now()
		}
		heal := w.breakDNS(network.Resolver{Delay: 10 * time.Second, Fails: true})
		return func() { heal(); w.withoutDNS-- }
	})
}

func (w *world) between(sender, receiver string) network.Filter {
	hostOf := func(name string) *network.Host {
		if name == "*" {
			return nil
		}
		return w.program(name).machine()
	}
	a, b := hostOf(sender), hostOf(receiver)
	return func(from, to *network.Host) bool { return (a == nil || from == a) && (b == nil || to == b) }
}

// DiskFull lets all writes of a peer fail.
func DiskFull(peer string) Step { return breakDisk("DiskFull", diskFault{err: sysio.ENOSPC}, peer) }

// DiskLies stores the writes of a peer, but reports that they have failed. They take effect later.
func DiskLies(peer string) Step {
	return breakDisk("DiskLies", diskFault{err: syscall.EIO, writes: true}, peer)
}

// DiskHangs lets no write of a peer return.
func DiskHangs(peer string) Step {
	return breakDisk("DiskHangs", diskFault{delay: time.Hour, writes: true}, peer)
}

// DiskSlow lets each write of a peer take the given time. One write has two syncs.
func DiskSlow(peer string, seconds float64) Step {
	return breakDisk("DiskSlow", diskFault{delay: duration(seconds), writes: true}, peer, seconds)
}

func breakDisk(kind string, how diskFault, peer string, args ...any) Step {
	return step(kind, func(w *world) func() {
		p, fault := w.peer(peer), how
		if fault.ended = make(chan struct{}); !p.disk.CompareAndSwap(nil, &fault) {
			return nil
		}
		return w.fault(func() { p.disk.Store(nil); close(fault.ended) })
	}, append([]any{peer}, args...)...)
}
