// Package conversion tests that data of format 1 opens whole. The real binary of that release writes the data, and its
// answers are compared with those of the present binary.
package conversion
