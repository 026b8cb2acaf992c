// Package pauseclock is a clock that stands still while this process is paused. A process pauses when it is stopped
// with SIGSTOP, when its virtual machine is suspended, or when the host gives it no processor time for a while.
//
// Timeouts for missing heartbeats need such a clock. During a pause, this process receives no heartbeats, although
// the senders are alive. With an ordinary clock, all of them would seem to be dead after the pause.
package pauseclock
