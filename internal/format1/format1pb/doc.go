// Package format1pb contains the generated messages of format 1. See format1.proto.
package format1pb

//go:generate protoc -I . -I ../../../fsm --go_out=. --go_opt=paths=source_relative format1.proto
