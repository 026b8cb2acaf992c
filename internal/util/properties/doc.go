// Package properties reads and writes the text format of java.util.Properties. The Apache RocketMQ name server uses
// this format for its configuration file and for requests that change settings.
//
// The package reads text as UTF-8, or as ISO-8859-1 if it is not valid UTF-8. Java always assumes
// ISO-8859-1. Therefore the package writes only ASCII characters, which are the same in both
// encodings.
package properties
