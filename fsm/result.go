package fsm

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"namesrv/fsm/fsmpb"
	"namesrv/remoting/protocol"
)

// Result is the result of a command.
type Result struct {
	Code   protocol.Code // Success, or SystemError with the reason in Remark
	Remark string

	// Count is a number that depends on the command:
	//   - change of a permission: queue entries of the broker
	//   - deletion of a topic: removed queue entries
	//   - registration of a topic: queue entries in the request
	//   - removal or restore: broker registrations
	Count int

	Changed  bool // the command changed anything that clients or brokers can see
	Conflict bool // another address has the same broker id, see RegisterOutcome.Conflict
	Notices  []MinIDNotice

	// Unknown is set by a peer that has proposed the command, but has not received its result. The command may have
	// changed the tables. The state machine never sets this field, and it is not encoded.
	Unknown bool
}

// EncodeResult encodes a result, but not its notifications to brokers (Notices). Package cluster sends the encoded
// result to the peer that has proposed the command.
func EncodeResult(r Result) []byte {
	return marshal(&fsmpb.Result{
		Code:     int32(r.Code),
		Remark:   r.Remark,
		Count:    uint64(r.Count),
		Changed:  r.Changed,
		Conflict: r.Conflict,
	})
}

// DecodeResult decodes a result. It ignores fields that only newer binaries know. This is safe, because a result does
// not influence the tables.
func DecodeResult(encoded []byte) (Result, error) {
	var m fsmpb.Result
	if err := proto.Unmarshal(encoded, &m); err != nil {
		return Result{}, fmt.Errorf("decode result: %w", err)
	}
	return Result{
		Code:     protocol.Code(m.Code),
		Remark:   m.Remark,
		Count:    int(m.Count),
		Changed:  m.Changed,
		Conflict: m.Conflict,
	}, nil
}
