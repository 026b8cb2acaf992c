// Package conformance sends the same requests to the Apache name server 5.5.1 and to this name server, and compares the
// answers. It tests a single server and a cluster of three. In the cluster, one follower gets all writes, and the other
// gets all reads.
//
// A scenario is a list of requests in a file *_cases_test.go. Each scenario uses its own broker and topic names, so
// that scenarios do not affect each other. The test compares the code, the remark, the header fields and the body of
// each response. The order of lists and maps in a JSON body does not matter. Where clients need exact bytes, the test
// compares them.
//
// Some differences are intended. The files deviations_test.go and docs/reference/deviations.md list them with their reasons. The
// test fails if it finds any other difference, or if a listed difference does not occur.
//
// The files random_*_test.go add a seeded comparison. Random steps drive a fleet of modeled brokers, and a trial sends
// each resulting request to all servers. It then splits their responses to all reads into facts, and every fact that
// differs needs a rule. Timeouts, one-way requests, notifications and the controller are left to the scenarios.
//
// The package does not test response times, TLS or the command line. It does not use the name server's own code for the
// RocketMQ protocol, because a test that uses this code cannot find mistakes in it.
package conformance
