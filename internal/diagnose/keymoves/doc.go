// Package keymoves predicts which FIFO and ordered topics an operation reorders.
//
// A producer selects a queue by hashing the message key over the topic's writable queues. If that list changes, new
// messages can overtake older ones with the same key. The functions of this package only read their arguments.
package keymoves
