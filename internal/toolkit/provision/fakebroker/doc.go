// Package fakebroker models how RocketMQ brokers store topics, groups and offsets, for tests that create them. It has no
// sockets and no messages. The tests in test/system/scaling check the same behavior against real brokers.
package fakebroker
