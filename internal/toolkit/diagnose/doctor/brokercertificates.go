package doctor

import (
	"context"
	"time"

	"namesrv/internal/util/wait"
)

const (
	brokerCertificateInterval = 10 * time.Minute
	maxBrokerHandshakes       = 1024 // per round, because anyone can register brokers
)

// watchBrokerCertificates regularly completes a TLS handshake with each broker, which records its certificate. A peer
// may otherwise not connect to a healthy broker for months.
func (d *Doctor) watchBrokerCertificates(ctx context.Context) {
	for pause := time.Minute; wait.Sleep(ctx, pause); pause = brokerCertificateInterval {
		var addrs []string
		for _, broker := range d.peer.Tables.State().RegisteredBrokers() {
			if addrs = append(addrs, broker.Addr); len(addrs) == maxBrokerHandshakes {
				break
			}
		}
		for _, addr := range addrs {
			dialing, cancel := context.WithTimeout(ctx, checkTimeout)
			if c, err := d.peer.VerifyBroker(dialing, addr); err == nil {
				_ = c.Close()
			}
			cancel()
		}
	}
}
