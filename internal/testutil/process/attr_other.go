//go:build !linux

package process

import "syscall"

// childAttr returns nil: only Linux can kill a child process when its parent exits.
func childAttr() *syscall.SysProcAttr { return nil }
