// Package explain says whether programs can use a topic or a broker group, and if not, since when and why.
//
// It works on answers of the HTTP API and does no I/O, so that the commands and the web pages give the same explanation.
package explain
