// Package preview says what a restore would add, change and remove. It only reads tables, and no log entry depends on
// it. Its functions may be called concurrently.
package preview
