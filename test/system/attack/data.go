package main

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// sendHostile sends registrations that are too large. The server must refuse each, and must then answer another client.
func sendHostile(server string) error {
	const tooMany = "more than 100000 topics"
	for _, r := range []struct {
		name   string
		frame  *rocketmq.Frame
		remark string
	}{
		{"a registration that is too large for the log", rocketmq.InvalidUTF8Registration(), "too large"},
		{"a registration with 1,200,000 topics", rocketmq.HugeRegistration(0, 1_200_000, "%d-%07d"), tooMany},
		{"a second registration with 1,200,000 topics", rocketmq.HugeRegistration(1, 1_200_000, "%d-%07d"), tooMany},
		{"a registration that repeats a topic 2,000,000 times", rocketmq.HugeRegistration(2, 2_000_000, "t"), tooMany},
	} {
		if refused, err := insist(server, r.frame, r.remark); err != nil {
			return fmt.Errorf("%s: %w", r.name, err)
		} else if !refused {
			return fmt.Errorf("%s is accepted", r.name)
		}
		if err := serves(server); err != nil {
			return fmt.Errorf("after %s: %w", r.name, err)
		}
	}
	return nil
}

// overwriteKey stores 700 different values of 3 MB under one key.
func overwriteKey(server string) error {
	large := strings.Repeat("x", 3_000_000)
	for i := range 700 {
		if _, err := insist(server, rocketmq.PutKV("attack", "overwritten", strconv.Itoa(i)+large), ""); err != nil {
			return fmt.Errorf("write %d: %w", i, err)
		}
	}
	return nil
}

// fillTables stores values of 1 MB until the server says that it is full. A second run replaces all these values.
func fillTables(server string) error {
	value := time.Now().Format(time.StampMicro) + strings.Repeat("x", 1_000_000)
	for i := range 1000 {
		if full, err := insist(server, rocketmq.PutKV("attack", strconv.Itoa(i), value), "is full"); full || err != nil {
			return err
		}
	}
	return errors.New("1,000 values of 1 MB do not fill the tables")
}
