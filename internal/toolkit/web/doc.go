// Package web is the read-only web UI of a peer: an overview with all problems, and pages for brokers, topics, changes,
// clients, peers, KV entries and settings. The HTTP port serves them at /.
//
// The pages only read: a [Source] offers nothing that changes anything. Package html/template renders them on the
// server, from the tables of this peer. All files are part of the program. The browser loads nothing from other hosts,
// and a content security policy forbids scripts other than those in the folder static.
//
// # Live pages
//
// A small script keeps one request to /live open. The server answers with an event when something has changed. The
// script then loads the same page again, and the library idiomorph changes only what is different. Without the script,
// everything else works, and the browser's reload button shows the changes. If updates fail or stop, the script keeps
// the content and shows its age. The server renders the other notices at the top of every page; see notices.go.
//
// # Tables and charts
//
// The server sorts and filters tables (table.go), by parameters in the URL. It draws charts as SVG paths (charts.go) from
// the figures that each peer keeps with package trend, and sends along with its response to a check for problems.
//
// # Access
//
// If the HTTP port requires a token, the pages ask once for the [Password] that is derived from it. The browser then
// gets a cookie. Both permit reading the pages and nothing else; see session.go. Package httpapi protects a port without
// a token from DNS rebinding.
//
// Anyone can register names of brokers and topics. Templates print such a name with the template function "name" or as
// a link. Both make hidden characters visible and limit the length.
package web
