// Package rocketmq runs released programs of Apache RocketMQ for tests and benchmarks: brokers, the broker container,
// the proxy, the Apache name server, mqadmin, and the clients for Java and Node. It downloads them with Maven and npm. A
// Java program needs 2–4 seconds to start on a small machine, so tests should share brokers.
//
// The package also contains a small client for RocketMQ's remoting protocol, and requests like those of real brokers
// ([Registration]). This client does not use the codec of our name server, because then a mistake in that codec could
// stay hidden.
//
// A [Conn] may be used from several goroutines. Several processes may download programs at the same time.
package rocketmq
