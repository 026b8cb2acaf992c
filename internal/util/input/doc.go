// Package input parses what users save and type: text files, lists and durations. Every flag, variable and file of the
// program passes through it, so that all of them accept the same forms.
package input
