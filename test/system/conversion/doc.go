// Package conversion tests that data of format 1 opens whole. Release 0.1.0 (commit 1646496) wrote the archives in
// testdata under random changes, and was then killed. Never record them again. An archive contains:
//
//	nN/data            the data directory of each peer
//	backup             a backup, instead of the directories
//	responses.json     what the release returned for brokers, routes, KV entries and settings
//	acknowledged.json  for three peers, the KV keys whose writes were acknowledged after these responses
package conversion
