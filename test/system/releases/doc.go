// The program releases records what a release of namesrv stores. Its tests check that the present code opens the data
// and restores the backups of each recorded release, and that it takes over a running cluster of the previous release
// peer by peer and can hand it back. Package conversion has the recordings of format 1.
//
// scripts/record-release runs the program. It builds the release from the Git history, sends it the requests of a
// scenario, kills it, and writes these files to testdata/COMMIT:
//
//	NAME.tgz.gz      the data directories of a cluster
//	NAME.txt.gz      the tables and the history that the release showed before it was killed
//	NAME.backup.gz   a backup from the same moment, which also contains what no request shows
//	restored.txt.gz  the tables that a new server of the release showed after it had restored one of the backups
//
// NAME says whether the cluster has one peer or three, and whether it has a Raft snapshot. A cluster with a snapshot has
// played the scenario twice: before the snapshot, and after it.
//
// Never record a release again to make a test pass. A difference means that the same log now gives other tables, so old
// and new peers would disagree. Keep the old rule for old log entries, see "Add a log command" in CONTRIBUTING.md.
//
// Recording needs Linux, because requests come from several addresses in 127.0.0.0/8.
package main
