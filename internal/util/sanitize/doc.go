// Package sanitize makes untrusted text safe for logs and terminals.
//
// Every client can choose the names of brokers, topics and keys. A name with a line break could forge a log line. A name with
// an escape sequence could hide text on a terminal. [NewLogger], [Text] and [JSON] write every character that is not
// printable as an escape, such as \n or \u009b.
package sanitize
