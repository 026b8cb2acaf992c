// Package access tests access control with the released programs of Apache RocketMQ: brokers with a key or a
// certificate, mqadmin, the proxy, and clients for Java and Go.
package access
