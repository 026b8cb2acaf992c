// Package seed makes random tests repeatable. Importing it gives rapid a fixed seed, from which [Rand] also derives its
// numbers. To choose another seed, pass -rapid.seed or set RAPID_SEED, as "scripts/test fresh-properties" does.
package seed
