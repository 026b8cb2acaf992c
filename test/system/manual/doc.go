// Package manual runs the commands of the how-to pages in docs exactly as the pages show them, on simulated hosts. A
// test fails if its page has a block of commands that it has not run. Other tests keep the lists in the pages complete.
package manual
