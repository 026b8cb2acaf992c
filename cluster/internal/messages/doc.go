// Package messages delivers application messages between members. [Messenger] relays a message through the other voters
// if the direct link is slow or broken. [Links] finds the broken links that such relaying would hide.
package messages
