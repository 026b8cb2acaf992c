// Package brokerauth authenticates a peer to brokers: it sends requests with the peer's access key and TLS settings. It
// signs them with the key of --broker-access-key, and remembers which brokers refuse them, for "namesrv doctor".
//
// A signature covers neither the receiver, the request code nor the time. Whoever can register an address as a broker
// therefore gets signatures that real brokers accept. No rule of this package could prevent that, because any receiver
// can claim to check keys. Only the access policy can, see docs/access.md.
package brokerauth
