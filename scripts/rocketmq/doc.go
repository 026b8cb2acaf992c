// Command rocketmq runs a real broker or mqadmin for people who have not installed RocketMQ. Use it through
// scripts/mqbroker and scripts/mqadmin, which install Java if they can.
//
//	rocketmq DIR broker NAMESERVERS [NAME] [-c FILE] [KEY=VALUE...]
//	rocketmq DIR admin ARGUMENT...
//
// DIR is the user's working directory. The scripts leave it, because "go run" must run inside the module.
package main
