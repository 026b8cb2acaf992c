package protocol

import (
	"cmp"
	"fmt"
	"strconv"
)

// SyncStateSet lists the brokers of a group that have stored every acknowledged message. IDs contains the ids that the
// controller has assigned to these brokers. A broker keeps its id even when it becomes the master.
type SyncStateSet struct {
	IDs   []int64
	Epoch int32 // increases with every change of the set
}

// ParseSyncStateSet decodes the body of a CONTROLLER_ALTER_SYNC_STATE_SET request.
func ParseSyncStateSet(body []byte) (set SyncStateSet, err error) {
	s, found := newScanner(body), false
	for m := s.object(); m.next(); {
		switch string(m.key) {
		case "syncStateSet":
			found = true
			for e := s.array(); e.next(); {
				set.IDs = append(set.IDs, s.int64(0))
			}
		case "syncStateSetEpoch":
			set.Epoch = s.int32(0)
		default:
			s.skip()
		}
	}
	if err := s.finalError(); err != nil {
		return SyncStateSet{}, fmt.Errorf("%w: sync state set: %w", ErrBody, err)
	}
	if !found {
		return SyncStateSet{}, fmt.Errorf("%w: syncStateSet is missing", ErrBody)
	}
	return set, nil
}

// AppendJSON appends the set of in-sync brokers as JSON. Controllers send this JSON to brokers, in
// NOTIFY_BROKER_ROLE_CHANGED requests and in answers.
func (set SyncStateSet) AppendJSON(dst []byte) []byte {
	return fmt.Appendf(appendIDs(append(dst, '{'), set.IDs), `,"syncStateSetEpoch":%d}`, set.Epoch)
}

func appendIDs(dst []byte, ids []int64) []byte {
	dst = appendEach(append(dst, `"syncStateSet":[`...), ids, func(dst []byte, id int64) []byte { return strconv.AppendInt(dst, id, 10) })
	return append(dst, ']')
}

// AppendMasterStays appends the body of a response to CONTROLLER_ELECT_MASTER that has the code MasterStillExists.
func AppendMasterStays(dst []byte, inSync []int64) []byte {
	return append(appendIDs(append(dst, '{'), inSync), '}')
}

// AppendElected appends the body of a successful answer to CONTROLLER_ELECT_MASTER. mqadmin 5.5.0 cannot read the body
// that Apache RocketMQ's controller writes. Therefore, this body differs in two ways: integer keys are in quotes, and
// the addresses of the brokers are not only in brokerMemberGroup, but also at the top level, where mqadmin looks for
// them.
func AppendElected(dst []byte, cluster, broker string, members []BrokerAddr, inSync []int64) []byte {
	dst = appendAddrs(append(dst, '{'), members, Standard)
	dst = appendAddrs(append(dst, `,"brokerMemberGroup":{`...), members, Standard)
	dst = appendString(append(dst, `,"brokerName":`...), broker, Standard)
	dst = appendString(append(dst, `,"cluster":`...), cluster, Standard)
	return append(appendIDs(append(dst, `},`...), inSync), '}')
}

// GroupSyncState is the state of one broker group in a response to CONTROLLER_GET_SYNC_STATE_DATA.
type GroupSyncState struct {
	Name              string
	MasterID          int64 // 0 if the group has no master
	MasterAddr        string
	MasterEpoch       int32
	SyncEpoch         int32
	InSync, OutOfSync []GroupMember
}

// GroupMember is one member of a broker group.
type GroupMember struct {
	ID    int64
	Addr  string
	Alive bool
}

// AppendSyncStateData appends the body of a response to CONTROLLER_GET_SYNC_STATE_DATA.
func AppendSyncStateData(dst []byte, groups []GroupSyncState) []byte {
	dst = append(dst, `{"replicasInfoTable":{`...)
	dst = appendEach(dst, groups, func(dst []byte, g GroupSyncState) []byte {
		dst = appendMembers(append(appendKey(dst, g.Name, Legacy), `{"inSyncReplicas":`...), g.Name, g.InSync)
		if g.MasterID != 0 {
			dst = appendString(append(dst, `,"masterAddress":`...), g.MasterAddr, Legacy)
			dst = fmt.Appendf(dst, `,"masterBrokerId":%d`, g.MasterID)
		}
		dst = fmt.Appendf(dst, `,"masterEpoch":%d,"notInSyncReplicas":`, g.MasterEpoch)
		return fmt.Appendf(appendMembers(dst, g.Name, g.OutOfSync), `,"syncStateSetEpoch":%d}`, g.SyncEpoch)
	})
	return append(dst, `}}`...)
}

func appendMembers(dst []byte, group string, replicas []GroupMember) []byte {
	dst = appendEach(append(dst, '['), replicas, func(dst []byte, r GroupMember) []byte {
		dst = appendString(fmt.Appendf(dst, `{"alive":%t,"brokerAddress":`, r.Alive), r.Addr, Legacy)
		return append(appendString(fmt.Appendf(dst, `,"brokerId":%d,"brokerName":`, r.ID), group, Legacy), '}')
	})
	return append(dst, ']')
}

// ParseNames decodes the body of a CONTROLLER_GET_SYNC_STATE_DATA request, which is a list of broker names.
func ParseNames(body []byte) (names []string, err error) {
	s := newScanner(body)
	for e := s.array(); e.next(); {
		names = append(names, s.string())
	}
	if err := s.finalError(); err != nil {
		return nil, fmt.Errorf("%w: broker names: %w", ErrBody, err)
	}
	return names, nil
}

// LogEnd is the position at which the message log of a broker ends. A log with a greater epoch is newer, even if it is
// shorter.
type LogEnd struct {
	Epoch  int32 // epoch of the master that wrote the last part of the log
	Offset int64
}

// Compare returns 1 if e is the end of a newer log than o, -1 if it is the end of an older one, and 0 if e and o are
// equal.
func (e LogEnd) Compare(o LogEnd) int {
	return cmp.Or(cmp.Compare(e.Epoch, o.Epoch), cmp.Compare(e.Offset, o.Offset))
}

// BrokerNameIn returns the name of the broker that has sent a response to GET_BROKER_EPOCH_CACHE, or "" if the response names
// none.
func BrokerNameIn(body []byte) (name string) {
	s := newScanner(body)
	for m := s.object(); m.next(); {
		if string(m.key) == "brokerName" {
			name = s.string()
		} else {
			s.skip()
		}
	}
	return name
}

// ParseLogEnd decodes the response of a broker to GET_BROKER_EPOCH_CACHE.
func ParseLogEnd(body []byte) (end LogEnd, err error) {
	s := newScanner(body)
	for m := s.object(); m.next(); {
		switch string(m.key) {
		case "maxOffset":
			end.Offset = s.int64(0)
		case "epochList":
			for e := s.array(); e.next(); {
				for part := s.object(); part.next(); {
					if string(part.key) == "epoch" {
						end.Epoch = max(end.Epoch, s.int32(0))
					} else {
						s.skip()
					}
				}
			}
		default:
			s.skip()
		}
	}
	if err := s.finalError(); err != nil {
		return LogEnd{}, fmt.Errorf("%w: epochs of a broker: %w", ErrBody, err)
	}
	return end, nil
}
