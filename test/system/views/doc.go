// Package views tests address views: clients outside the network of the brokers get addresses that they can reach.
//
// Real brokers and clients run in the network namespaces of a harness.Site, which needs Linux and root. The outside
// clients have no route to the registered addresses, and the inner hosts have none to the forwarded ports. A wrong address
// on either side therefore fails the test.
package views
