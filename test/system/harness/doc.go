// Package harness starts the built name server, brokers and clients for system tests, causes faults, and checks the
// answers. It reads and writes the RocketMQ protocol with the package internal/testutil/rocketmq, which the name server does not
// use. With the name server's own code for the protocol, the tests could not find a mistake in that code.
//
// # Writing a test
//
// A typical test starts a cluster with simulated brokers, breaks something while it watches the brokers, and checks the
// result:
//
//	c := harness.StartCluster(t)
//	brokers := harness.Registrations("example", 6, 2*time.Minute)
//	harness.StartFleet(t, c, brokers, time.Second, c.Clients()...)
//	check := harness.WatchBrokers(t, brokers, c.Clients()...)
//	leader, _ := harness.Leader(t, c)
//	leader.Kill()
//	harness.Start(t, leader)
//	check() // fails if any response lacked a broker
//
// Functions that take a [testing.T] stop everything that they have started when the test ends. A failed test prints the
// end of each server's log. To wait for a result, use [Eventually]. Use [Sleep] only for time that is part of the scenario.
//
// # Where to look
//
//   - servers: [StartNode], [StartCluster], [StartNewcomer], [Leader], [AwaitVoters]. Programs without a [testing.T] use
//     [Node] and [Cluster]
//   - earlier releases: [ReleaseBinary], [Node.SetBinary]
//   - simulated hosts, on which a test runs the commands of a documentation page: [StartHosts]
//   - clients that reach brokers only through forwarded ports: [StartSite]
//   - commands of the program namesrv: [Run], [MustCommand], [FailingCommand], [FailsToStart]
//   - requests: [Query], [Try], [MustCall], [Put]
//   - simulated brokers and clients: [StartFleet], [WatchBrokers], [StartWriters],
//     [StartRoutePoller], [PollEach]
//   - real brokers and clients: [StartBrokers], [MQAdmin], and the package goclient
//   - brokers in controller mode: [StartBrokerGroup] for real ones, [StartReplicas] for many simulated ones
//   - faults: [Network], [NAT], [StepClock], [Disk], [MountReadOnly], [InjectSync], [Relay]
//
// # Running tests at the same time
//
// Tests that measure times run alone, one after the other. Tests that mostly wait begin with a call of
// [Parallel], and tests that start JVMs with a call of [ParallelJVMs]. Go runs these tests after all others. The harness
// limits how many of them run at the same time. Each test package has its own limits, so scripts/test runs one package
// after the other. Only those of the stage "scenarios" run several at a time: they must not have tight timeouts.
//
// # Requirements
//
// Some tests need Java and Maven, Node, OpenSSL, or root on Linux. The functions whose names begin with Need skip the
// test if something is missing. NAMESRV_SYSTEMTEST=1, which scripts/test sets, turns such a skip into a failure.
// NAMESRV_LONG=1 selects the long form of tests that have one, see [ShortOrLong].
package harness
