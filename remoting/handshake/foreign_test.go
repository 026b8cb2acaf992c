package handshake

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"strings"
	"testing"
)

func TestForeignProtocols(t *testing.T) {
	const browser, grpc = "GET /favicon.ico HTTP/1.1\r\nHost: ns1\r\n\r\n", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
	trusting := func(offers ...string) *tls.Config { return &tls.Config{InsecureSkipVerify: true, NextProtos: offers} }
	for _, tc := range []struct {
		name  string
		tls   *tls.Config
		sends string
		want  ForeignProtocol
	}{
		{"gRPC", nil, grpc, GRPC},
		{"gRPC that gives up after the handshake", trusting("h2"), "", GRPC},
		{"gRPC with TLS", trusting("h2"), grpc, GRPC},
		{"browser", nil, browser, HTTP},
		{"browser with TLS", trusting("h2", "http/1.1"), browser, HTTP},
		{"browser that distrusts us", &tls.Config{ServerName: "ns1", NextProtos: []string{"h2", "http/1.1"}}, "", HTTP},
		{"MQTT", nil, "\x10\x8c\x01\x00\x04MQTT\x04", MQTT},
		{"AMQP", nil, "AMQP\x00\x00\x09\x01", AMQP},
		{"TCP health check", nil, "", ""},
		{"TLS health check", trusting("h2", "http/1.1"), "", ""},
		{"port scan", nil, "GET / HTTP/1.0\r\n\r\n", ""},
		{"RocketMQ", nil, string(frame(nil)), ""},
		{"RocketMQ behind a proxy that offers HTTP/2", trusting("h2"), string(frame(nil)), ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			received, err := wrapClient(t, tc.tls, tc.sends)
			var got ForeignProtocol
			if errors.As(err, &got); got != tc.want {
				t.Errorf("the error is %v, want %q", err, tc.want)
			}
			if tc.want == "" && received != tc.sends {
				t.Errorf("received %q, want %q", received, tc.sends)
			}
		})
	}
}

func TestOfferDoesNotHideTheTLSError(t *testing.T) {
	_, err := wrapClient(t, &tls.Config{ServerName: "ns1", NextProtos: []string{"h2", "http/1.1"}}, "")
	if err == nil || !strings.Contains(err.Error(), "bad certificate") {
		t.Errorf("the error is %v", err)
	}
}

// wrapClient lets a client send some bytes and disconnect. It returns what passes the gate, and the gate's error.
func wrapClient(t *testing.T, clientTLS *tls.Config, sends string) (received string, err error) {
	g, err := New(Config{TLS: ServerTLS{SelfSigned: true}})
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	client, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	go func() {
		sender := client
		if clientTLS != nil {
			sender = tls.Client(client, clientTLS)
		}
		_, _ = io.WriteString(sender, sends) // the gate's result shows a failure
		_ = client.(*net.TCPConn).CloseWrite()
	}()
	accepted, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer accepted.Close()
	wrapped, err := g.Wrap(accepted)
	if err != nil {
		return "", err
	}
	all, _ := io.ReadAll(wrapped)
	return string(all), nil
}
