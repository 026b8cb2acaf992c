// Package threehosts runs the commands of the three-host guides on separate Docker engines, under traffic from a real
// broker, producer and consumer. Run it with test/shell/three-hosts-test, which starts it inside the lab's network.
package threehosts
