//go:build long

package threehosts

import (
	"crypto/tls"
	"crypto/x509"
	"strings"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// enableTLS ends with the drill, which fails unless keepalived's checks have switched to HTTPS.
func (o *operator) enableTLS(section string) {
	o.run(section, 1)
	o.traffic.reportDuring("rolling restart", func() { o.run(section, 2) }, floatingAddr)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(on(o.t, workstation, "cat ~/namesrv-ca/ca.pem")))
	dialer := tls.Dialer{Config: &tls.Config{RootCAs: roots}}
	for _, addr := range append(clientAddrs(hosts...), floatingAddr, host1+":9874") {
		conn, err := dialer.DialContext(harness.Context(o.t, limit), "tcp", addr)
		if err != nil {
			o.t.Fatalf("TLS at %s: %v", addr, err)
		}
		conn.Close()
	}
	on(o.t, host1, "docker compose up -d --wait") // --wait needs the container's health check
	o.drill()
}

func (o *operator) collectDiagnostics(section string) {
	o.run(section, 1)
	harness.CheckWords(o.t, on(o.t, host2, "tar -tzf debug-host2.tar.gz"), "manifest.json", "status", "heap")
}

func (o *operator) usePropertiesFile(section string) {
	o.run(section, 1)
	harness.CheckWords(o.t, on(o.t, host1, "./namesrv config get serverChannelMaxIdleTimeSeconds"), "300")
}

// useAnotherPort must come last, because the broker and the clients keep the old port.
func (o *operator) useAnotherPort(section string) {
	on(o.t, workstation, o.commands(section, 1)+deployAll)
	for _, host := range hosts {
		o.awaitCheck(host, "listening", "succeeded")
	}
	list := on(o.t, host1, "curl -fsS --cacert config/ca.pem https://"+host2+":9874/rocketmq/nsaddr")
	if want := strings.ReplaceAll(nameServers(), "9876", "9877"); list != want {
		o.t.Errorf("the address server lists %q, want %q", list, want)
	}
	for addr := range strings.SplitSeq(list+";"+floatingIP+":9877", ";") {
		if err := rocketmq.ErrorOf(harness.Try(o.t, addr, rocketmq.ClusterInfo())); err != nil {
			o.t.Errorf("%s: %v", addr, err)
		}
	}
}
