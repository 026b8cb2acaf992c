package sysio

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// oddNetwork has one host with two addresses, of which the first drops all packets.
type oddNetwork struct {
	Network
	delay time.Duration // of a lookup
	err   error         // of a lookup
}

func (o *oddNetwork) LookupNetIP(context.Context, string, string) ([]netip.Addr, error) {
	time.Sleep(o.delay)
	return []netip.Addr{netip.MustParseAddr("2001:db8::1"), netip.MustParseAddr("192.0.2.1")}, o.err
}

func (o *oddNetwork) Dial(ctx context.Context, addr string) (net.Conn, error) {
	if addr != "192.0.2.1:1" {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	c, _ := net.Pipe()
	return c, nil
}

func TestNames(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := &oddNetwork{delay: 5 * time.Second}
		names := NewNames(t.Context(), network)
		dial := func() (time.Duration, error) {
			defer time.Sleep(10 * time.Second) // until the lookup has ended
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			began := time.Now()
			_, err := names.Dial(ctx, "host:1")
			return time.Since(began), err
		}
		if _, err := dial(); err == nil || !strings.Contains(err.Error(), "being resolved") {
			t.Errorf("during the first lookup: %v", err)
		}
		if took, err := dial(); err != nil || took != nextAddress {
			t.Errorf("after a slow lookup: %v after %v", err, took)
		}
		synctest.Wait()
		network.delay, network.err = 0, errors.New("server misbehaving")
		if took, err := dial(); err != nil || took != 0 {
			t.Errorf("without DNS, the address that has worked must come first: %v after %v", err, took)
		}
		if text, _ := names.Trouble("host:1"); text != "server misbehaving" {
			t.Errorf("trouble: %q", text)
		}
	})
}
