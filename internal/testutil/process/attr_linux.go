package process

import "syscall"

// childAttr returns attributes that give a child process its own process group, so that Ctrl+C in a terminal reaches
// only the parent. They also make the kernel kill the child when the parent exits.
func childAttr() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}
