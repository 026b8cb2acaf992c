// Command rocketmq runs a real broker or mqadmin for people who have not installed RocketMQ. Use it through
// scripts/mqbroker and scripts/mqadmin, which install Java if they can.
//
//	rocketmq broker NAMESERVERS [NAME]
//	rocketmq admin ARGUMENT...
package main
