package server

import (
	"net"
	"testing"

	"namesrv/internal/util/hostport"
	"namesrv/server/config"
)

// TestNoMultipathTCP promises that clients get a plain TCP connection, whose unsent answers in the kernel the server can limit.
func TestNoMultipathTCP(t *testing.T) {
	l, err := listenWith(new(config.Config), net.ListenConfig{}, "--listen", hostport.Addr{Host: "127.0.0.1"})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	var d net.Dialer
	d.SetMultipathTCP(true)
	c, err := d.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if isMultipath, _ := c.(*net.TCPConn).MultipathTCP(); isMultipath {
		t.Error("the port accepts Multipath TCP")
	}
}
