// Package chores tests that a group of real brokers keeps replicating through what operators ordinarily do to it:
// restarts, upgrades, new disks and addresses, and the conversion to controller mode.
//
// After each chore, all brokers must be in sync within 30 s, and a failover must lose no acknowledged message. Only two
// chores run without NAMESRV_LONG=1. Flags select another controller or release of the brokers:
//
//	NAMESRV_LONG=1 go test -tags long -v -timeout 90m ./test/system/chores -controller apache
//	NAMESRV_LONG=1 go test -tags long -v -timeout 90m ./test/system/chores -controller COMMIT
//	NAMESRV_LONG=1 go test -tags long -v -timeout 90m ./test/system/chores -brokers 5.3.3 -run /restart
package chores
