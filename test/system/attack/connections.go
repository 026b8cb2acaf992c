package main

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// neverRead opens 3,000 connections that ask for 750 MB in small responses, and for some large ones, and read nothing.
// Meanwhile, the server must answer other clients.
func neverRead(server string) error {
	const hold = 40 * time.Second // longer than the time for one write
	for key, size := range map[string]int{"small": 8_000, "large": 3_000_000} {
		if _, err := insist(server, rocketmq.PutKV("attack", key, strings.Repeat("v", size)), ""); err != nil {
			return err
		}
	}
	small, large := slices.Repeat(rocketmq.GetKV("attack", "small").Encode(), 32), rocketmq.GetKV("attack", "large").Encode()
	return whileConnected(server, slices.Concat(slices.Repeat([][]byte{small}, 2970), slices.Repeat([][]byte{large}, 30)), hold)
}

// openConnections opens 6,000 connections with one request each. Give the server fewer descriptors than that.
func openConnections(server string) error {
	return whileConnected(server, slices.Repeat([][]byte{rocketmq.ClusterInfo().Encode()}, 6000), 3*time.Second)
}

// whileConnected sends each element of requests over a connection of its own, and reads no responses. It keeps the
// connections open for the given time, and checks meanwhile that the server answers other clients.
func whileConnected(server string, requests [][]byte, hold time.Duration) error {
	for i, request := range requests {
		nc, err := net.DialTimeout("tcp", server, responseTimeout)
		if err != nil {
			return fmt.Errorf("connection %d: %w", i, err)
		}
		defer nc.Close()
		_ = nc.(*net.TCPConn).SetReadBuffer(4 << 10) // so that the responses stay at the server
		_, _ = nc.Write(request)                     // the server may have closed the connection already
	}
	for end := time.Now().Add(hold); time.Now().Before(end); time.Sleep(200 * time.Millisecond) {
		if err := serves(server); err != nil {
			return err
		}
	}
	return nil
}
