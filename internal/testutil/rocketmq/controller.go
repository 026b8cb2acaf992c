package rocketmq

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// Request codes that the controller of RocketMQ answers. It also answers [CodeBrokerHeartbeat].
const (
	CodeAlterSyncStateSet  = 1001
	CodeElectMaster        = 1002
	CodeRegisterReplica    = 1003
	CodeReplicaInfo        = 1004
	CodeControllerMetadata = 1005
	CodeSyncStateData      = 1006
	CodeUpdateController   = 1009
	CodeControllerConfig   = 1010
	CodeCleanReplicas      = 1011
	CodeNextReplicaID      = 1012
	CodeApplyReplicaID     = 1013
)

// GroupMember is a broker in controller mode. Its methods return the requests that such a broker sends to a controller.
type GroupMember struct {
	Cluster string
	Group   string // name of the broker group
	Addr    string
	ID      int // broker ID; the controller gives a different one to each broker of a group, and never changes it
}

// Request returns a request of this broker to a controller. The arguments after the code are additional header fields:
// the first name, its value, the second name, and so on.
func (r GroupMember) Request(code int, fields ...string) *Frame {
	f := &Frame{Code: code, Version: v550Ordinal, Fields: map[string]string{
		"clusterName": r.Cluster, "brokerName": r.Group, "brokerId": strconv.Itoa(r.ID), "invokeTime": "0",
	}}
	for i := 0; i < len(fields); i += 2 {
		f.Fields[fields[i]] = fields[i+1]
	}
	return f
}

// Claim returns the request with which a new broker reserves its broker ID at a controller.
func (r GroupMember) Claim() *Frame {
	return r.Request(CodeApplyReplicaID, "appliedBrokerId", strconv.Itoa(r.ID), "registerCheckCode", r.Addr+";1700000000000")
}

// Register returns the request that tells a controller the address of the broker. The response contains the master of the
// broker group.
func (r GroupMember) Register() *Frame {
	return r.Request(CodeRegisterReplica, "brokerAddress", r.Addr)
}

// Elect returns the request with which this broker asks a controller to elect a master. Normally, the controller keeps
// a live master. If the argument is true, it makes this broker the master instead.
func (r GroupMember) Elect(designated bool) *Frame {
	return r.Request(CodeElectMaster, "designateElect", strconv.FormatBool(designated))
}

// Info returns the request that asks a controller which broker is the master of the group. [ElectedIn] decodes the
// answer.
func (r GroupMember) Info() *Frame { return r.Request(CodeReplicaInfo) }

// Heartbeat returns a heartbeat of this broker for a controller. The controller considers the broker dead if the next
// heartbeat does not arrive within the timeout. It uses the other two arguments, the newest master epoch and the end
// position of the message log, to find the broker with the longest log.
func (r GroupMember) Heartbeat(epoch, logEnd int, timeout time.Duration) *Frame {
	end := strconv.Itoa(logEnd)
	return r.Request(CodeBrokerHeartbeat, "brokerAddr", r.Addr, "epoch", strconv.Itoa(epoch), "maxOffset", end, "confirmOffset", end,
		"heartbeatTimeoutMills", strconv.FormatInt(timeout.Milliseconds(), 10))
}

// InSync returns the request with which a master reports the in-sync brokers of its group to a controller. The
// controller refuses the request unless masterEpoch and syncEpoch are current, see [Elected].
func (r GroupMember) InSync(masterEpoch, syncEpoch int, ids ...int) *Frame {
	f := r.Request(CodeAlterSyncStateSet, "masterBrokerId", strconv.Itoa(r.ID), "masterEpoch", strconv.Itoa(masterEpoch))
	f.Body = mustJSON(map[string]any{"syncStateSet": append([]int{}, ids...), "syncStateSetEpoch": syncEpoch})
	return f
}

// Elected is what a controller knows about the master of a broker group.
type Elected struct {
	Master    int    // ID of the master; 0 if there is none
	Addr      string // address of the master
	Epoch     int    // increases with each change of the master
	InSync    []int  // IDs of the brokers that store every acknowledged message
	SyncEpoch int    // increases with each change of InSync
}

// ElectedIn reads the response to [GroupMember.Info].
func ElectedIn(response *Frame) (e Elected, err error) {
	var body struct {
		SyncStateSet      []int
		SyncStateSetEpoch int
	}
	if err := json.Unmarshal(response.Body, &body); err != nil {
		return e, err
	}
	e = Elected{Addr: response.Fields["masterAddress"], InSync: body.SyncStateSet, SyncEpoch: body.SyncStateSetEpoch}
	if id, found := response.Fields["masterBrokerId"]; found {
		if e.Master, err = strconv.Atoi(id); err != nil {
			return e, err
		}
	}
	e.Epoch, err = strconv.Atoi(response.Fields["masterEpoch"])
	return e, err
}

// syncSetChange matches the line that a master logs when it changes its own in-sync set, which it does without waiting
// for the controller. The groups are the time and the IDs in the set.
var syncSetChange = regexp.MustCompile(`(?m)^(\S+ \S+) .* Notify the syncStateSet has been changed into \[(.*)\]`)

// SyncSetChange is a change that a master made to its local in-sync set.
type SyncSetChange struct {
	At   time.Time // rounded down to a second
	Size int       // includes the master
}

// SyncSetChanges reads from the log of a 5.x broker how it has changed its in-sync set, in chronological order.
func (b *Broker) SyncSetChanges() (changes []SyncSetChange, err error) {
	log, err := os.ReadFile(filepath.Join(b.cfg.Dir, "logs", "rocketmqlogs", "store.log"))
	if err != nil {
		return nil, err
	}
	zone := time.FixedZone("GMT+8", 8*60*60) // fixed in the broker's logging configuration
	for _, found := range syncSetChange.FindAllStringSubmatch(string(log), -1) {
		at, err := time.ParseInLocation(time.DateTime, found[1], zone)
		if err != nil {
			return nil, err
		}
		changes = append(changes, SyncSetChange{At: at, Size: len(strings.Fields(found[2]))})
	}
	return changes, nil
}
