// Package format1 converts the data directories and backups of release 1646496 to format 2, which all later releases
// read. No other package reads files of format 1.
//
// A log of format 1 must be replayed by its own rules. Its commands have the same version number as those of format 2,
// but some of their fields have another meaning, and registrations have other effects. The rules here are those of that
// release, without limits, and must never change.
//
// # Entry points
//
//   - [Prepare] runs before a server opens its directory. It converts the directory of a single server.
//   - [Recover] and [Survey] stand in front of the functions of package cluster with the same purpose. They convert one
//     directory of a larger cluster. Converting each would give different tables, because the peers have taken their
//     snapshots at different entries, and not all of their entries are committed.
//   - [UpgradeBackup] converts a backup.
//
// # What format 1 does not store
//
// Format 1 knows neither the host of a broker, nor which queue settings the broker has declared. Converted brokers get
// [fsm.UnknownHost], and their next registration supplies both.
package format1
