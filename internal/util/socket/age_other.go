//go:build !linux

package socket

import "time"

func requestAge(int) (age time.Duration, ok bool) { return 0, false }
