// Package fieldnames checks the names under which struct fields are encoded, so that renaming a Go field cannot change
// what is stored, sent or printed.
package fieldnames
