// Package explain is the diagnosis of "topic explain" and "broker explain": whether clients can use a topic or a broker
// group, and if not, since when and why.
//
// Causes and fixes come from the findings, so that they agree with "namesrv doctor". This package adds only the states that
// are no findings, such as a deleted topic or a stopped broker. It works on answers of the HTTP API and does no I/O, so that
// the commands and the web pages give the same explanation.
package explain
