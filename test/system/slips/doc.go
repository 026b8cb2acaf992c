// Package slips makes operators' mistakes in the settings and files of real peers, each on its own simulated host. A slip
// must be harmless, or be refused or reported with its true cause, and undoing it must heal the cluster.
//
// To add a slip, add a row to one of the tables. The type slip in slips_test.go describes the columns. The system tier
// runs only the rows that are marked as quick. To run another one:
//
//	NAMESRV_LONG=1 go test -tags long -v -run 'TestSlips/peer-advertise_is_loopback' ./test/system/slips
package slips
