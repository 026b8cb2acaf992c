package server

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"namesrv/internal/util/wait"
)

const removalCheckInterval = time.Second

// serveClients keeps the client port open, and returns when this peer must stop. The error is nil if ctx has ended.
// While this peer seems to have been removed, the port is closed, so that clients do not get its obsolete routes.
func (p *runningPeer) serveClients(ctx context.Context) (err error) {
	defer p.listening.Store(false)
	var listeners []net.Listener
	for ctx.Err() == nil {
		if p.node.SeemsRemoved() {
			p.listening.Store(false)
			_ = closeAll(listeners) // closing an open listener never fails
			listeners = nil
			p.clients.DisconnectAll()
		} else if listeners == nil {
			if listeners, err = p.openClientPort(); err != nil {
				return err
			}
		}
		select {
		case <-ctx.Done():
		case <-time.After(wait.UntilTick(removalCheckInterval)):
		case <-p.removed:
			return ErrRemoved
		case err := <-p.served:
			return err
		}
	}
	return nil
}

func (p *runningPeer) openClientPort() ([]net.Listener, error) {
	listeners, err := listenForClients(p.cfg)
	if err != nil {
		return nil, err
	}
	p.reportNewCluster()
	p.reportSettings()
	p.reportPolicy()
	p.listening.Store(true)
	for i, port := range p.cfg.ClientListeners() {
		go func() {
			if err := p.clients.ServeAs(port.Name, listeners[i]); !errors.Is(err, net.ErrClosed) {
				p.served <- err
			}
		}()
	}
	p.reportServing(listeners[0])
	return listeners, nil
}

func (p *runningPeer) reportServing(l net.Listener) {
	message := fmt.Sprintf("The Name Server boot success. serializeType=%s, address %s\n", p.cfg.Serialize, apacheAddress(l))
	if !p.node.WasMember() {
		message += p.welcomeText(l)
	}
	if notice := p.accessState().Notice(); notice != "" {
		message += notice + "\n"
	}
	fmt.Fprint(p.cfg.Stdout, message)
	p.cfg.Logger.Info("serving", "clients", apacheAddress(l), "peers", p.cfg.Resolved(p.cfg.PeerListen),
		"admin", p.cfg.Resolved(p.cfg.AdminListen), "member", p.node.MemberID())
}
