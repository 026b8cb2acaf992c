// Package clients tests the name server with the released programs of Apache RocketMQ: brokers, the proxy, mqadmin,
// and clients for Java, Go and Node. Some tests also start the Apache name server and compare the responses of both
// servers.
package clients
