// Package views decides which address of a broker a client gets.
//
// A broker registers one address, which may be unreachable for clients in another network. A view gives such clients
// other addresses. [Set.Select] finds the view of a client, and [Set.Address] the address of a broker in it. A view needs
// no entries: a broker can declare its address in a view by itself, see [SplitZone]. docs/views.md is the manual.
//
// All values are immutable.
package views
