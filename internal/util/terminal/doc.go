// Package terminal prints tables and progress lines for people.
package terminal
