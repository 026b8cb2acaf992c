package fsm

import (
	"iter"

	"google.golang.org/protobuf/encoding/protowire"
)

const (
	// Level is the feature level of this binary: the highest command version that it can
	// apply. Increase it by one for each change that older binaries cannot apply.
	Level = 1

	// firstVersion is the version of the commands that all versions of namesrv can apply.
	firstVersion = 1
)

// Protobuf field numbers in a command.
const (
	fieldVersion  = 1
	fieldPutKV    = 10
	fieldDeleteKV = 11
)

// Needs returns the version of a command. Before the leader may write the command to the Raft log, the binaries of all
// voters must know this version. The result for a damaged command has no meaning, because [Decode] refuses damaged
// commands.
//
// Needs is called for each command that a peer sends to the leader. Therefore it reads only the outermost fields and
// copies nothing.
func Needs(command []byte) uint32 {
	needs := uint32(firstVersion)
	for field := range outerFields(command) {
		if field.number == fieldVersion && field.kind == protowire.VarintType {
			version, _ := protowire.ConsumeVarint(field.value)
			needs = max(needs, uint32(version))
		}
	}
	return needs
}

// IsQuick reports whether a command takes little time to apply, whatever the tables contain. This is true for a change
// of a single KV entry. Even a small command about a broker can affect all its topics.
func IsQuick(command []byte) bool {
	for field := range outerFields(command) {
		if field.number == fieldPutKV || field.number == fieldDeleteKV {
			return true
		}
	}
	return false
}

type encodedField struct {
	number protowire.Number
	kind   protowire.Type
	value  []byte
}

// outerFields yields the outermost fields of a protobuf message, up to the first damaged one.
func outerFields(message []byte) iter.Seq[encodedField] {
	return func(yield func(encodedField) bool) {
		for rest := message; len(rest) > 0; {
			number, kind, head := protowire.ConsumeTag(rest)
			if head < 0 {
				return
			}
			size := protowire.ConsumeFieldValue(number, kind, rest[head:])
			if size < 0 || !yield(encodedField{number, kind, rest[head : head+size]}) {
				return
			}
			rest = rest[head+size:]
		}
	}
}
