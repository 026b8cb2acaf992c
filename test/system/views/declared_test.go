//go:build system || long

package views

import (
	"testing"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestBrokerDeclaresItsAddress promises that one flag of the name server and one variable of a 5.x broker are the whole
// set-up. Java and Go clients inside and outside then exchange plain, ordered and transactional messages.
func TestBrokerDeclaresItsAddress(t *testing.T) {
	harness.NeedJava(t, rocketmq.Default)
	harness.ParallelJVMs(t)
	s, _ := startSite(t, 2)
	config := s.broker(t, 0)
	config.Env = declare(brokerPort)
	s.Forward(t, brokerPort, harness.StartBroker(t, config).Addr)
	checkChat(t, append(s.startInside(t, rocketmq.Default), s.startOutside(t, rocketmq.Default)...))
}
