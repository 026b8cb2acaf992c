package recovery

import (
	"errors"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"

	"namesrv/cluster/applier"
	"namesrv/cluster/clusterpb"
	"namesrv/cluster/disk"
)

// Inspection describes the data directory of a stopped member. If a cluster has lost its majority, the directory with the
// highest LastTerm is the best one for a recovery. If several directories have the same LastTerm, the one with the
// highest LastIndex is the best. Raft compares logs in the same way in elections.
type Inspection struct {
	DataDir    string   `json:"data_dir"`
	Format     int      `json:"format"` // format of the directory before the recovery
	NodeID     string   `json:"id"`
	MemberID   string   `json:"member"`
	Cluster    string   `json:"cluster"` // UUID of the cluster before the recovery
	Removed    bool     `json:"removed"` // the cluster has removed this member
	LastTerm   uint64   `json:"last_term"`
	LastIndex  uint64   `json:"last_index"`
	Members    []string `json:"members"`     // member IDs in the newest Raft configuration
	NewCluster string   `json:"new_cluster"` // UUID of the new cluster that the recovery has formed; "" = no recovery was done
	Entries    []Entry  `json:"entries"`     // log entries that cannot be applied, and those in Config.Skip
	Loss       string   `json:"loss"`        // which of its own writes this member has lost; "" = none are known
	Advertise  string   `json:"-"`           // HOST:PORT of this member in the newest Raft configuration; "" = it is no member

	Note   string            `json:"-"` // says if the directory is that of a recovered or a retired member
	Others map[string]string `json:"-"` // HOST:PORT of the other voters, by node ID

	Addresses []string `json:"-"` // HOST:PORT of all members, including this one and the replicas
}

// Entry describes one log entry, so that an operator can decide whether a recovery should skip it.
type Entry struct {
	Index   uint64 `json:"index"`
	Term    uint64 `json:"term"`
	Bytes   int    `json:"bytes"`
	What    string `json:"what"`    // kind of the entry, or the description of a command for the state machine
	Problem string `json:"problem"` // why this binary cannot apply the entry; "" if it can
	Skip    bool   `json:"skip"`    // the index of this entry is in Config.Skip
}

const wrongChecksum = "it does not match its checksum"

// IsDamaged reports whether the entry was damaged on this disk. Other members may have an intact copy.
func (e Entry) IsDamaged() bool { return e.Problem == wrongChecksum }

// replacedBySnapshot is the value of Entry.What for log entries that a snapshot has replaced.
const replacedBySnapshot = "part of the snapshot: it is not replayed"

// SurveyDir reads a data directory and changes nothing. It returns [disk.ErrInUse] while a process uses
// the directory.
func SurveyDir(cfg Config) (Inspection, error) {
	dir, store, err := disk.OpenExisting(cfg.DataDir, cfg.Logger)
	if err != nil {
		return Inspection{}, err
	}
	s, err := survey(&cfg, dir, store)
	return s, errors.Join(err, dir.Close())
}

func survey(cfg *Config, dir *disk.Dir, store *disk.Store) (Inspection, error) {
	id := dir.Identity()
	s := Inspection{DataDir: cfg.DataDir, Format: disk.Format, NodeID: id.NodeID, MemberID: id.MemberID, Cluster: id.UUID, Removed: id.Removed, Entries: []Entry{}}
	if len(id.Former) > 0 {
		s.Note = "it was recovered from cluster " + id.Former[len(id.Former)-1]
	}
	if id.Retired != nil {
		s.Note = "the peer refuses to start: " + id.Retired.Text
	}
	found, err := store.Read(func(l *raft.Log) { s.addEntry(cfg, l) })
	if err != nil {
		return s, err
	}
	s.LastTerm, s.LastIndex = found.LastTerm, found.LastIndex
	if s.LastIndex == 0 {
		return s, errors.New("nothing to recover: the log is empty")
	}
	if dir.MayHaveLostEntries(s.LastIndex) {
		s.Loss = fmt.Sprintf("the Raft log is missing or out of date, so any writes after entry %d are lost", s.LastIndex)
	}
	all := applier.MembersOf(found.Members)
	s.Members, s.Others = all.IDs(), make(map[string]string)
	for _, other := range all.Voters().Without(s.MemberID) {
		s.Others[applier.NodeOf(string(other.ID))] = string(other.Address)
	}
	for _, member := range all {
		s.Addresses = append(s.Addresses, string(member.Address))
	}
	s.Advertise = id.Address // a removed member is not in its last configuration
	if self, isMember := all.Find(s.MemberID); isMember {
		s.Advertise = string(self.Address)
	}
	return s, s.checkSkip(cfg.Skip)
}

// addEntry adds a log entry to the Inspection if this binary cannot apply it, or if the recovery is to skip it.
func (i *Inspection) addEntry(cfg *Config, l *raft.Log) {
	e := Entry{Index: l.Index, Term: l.Term, Bytes: len(l.Data), What: l.Type.String(), Skip: slices.Contains(cfg.Skip, l.Index)}
	if disk.IsDamaged(l) {
		e.Bytes, e.What, e.Problem = 0, "unknown", wrongChecksum
	} else if l.Type == raft.LogCommand {
		e.decode(cfg, l)
	}
	if e.Skip || e.Problem != "" {
		i.Entries = append(i.Entries, e)
	}
}

// decode sets the field What, which describes a log entry. If this binary cannot apply the entry, the method also sets
// Problem.
func (e *Entry) decode(cfg *Config, l *raft.Log) {
	envelope, err := applier.DecodeEnvelope(l.Data)
	if err == nil {
		e.What = envelope.Kind.String()
		if envelope.Kind == clusterpb.Envelope_KIND_APP {
			e.What = cfg.Describe(envelope.Payload)
		}
		if envelope.Term == 0 || envelope.Term == l.Term { // an entry that was only valid in an earlier Raft term has no effect, so it is not decoded
			err = applier.New(cfg.Applier, "", 0, nil).Validate(envelope)
		}
	}
	if err != nil {
		e.Problem = err.Error()
	}
}

// checkSkip returns an error if an operator wants to skip log entries after the end of the log. Entries before the
// beginning of the log are allowed, because an interrupted recovery may have replaced them with a snapshot.
func (i *Inspection) checkSkip(skip []uint64) error {
	for _, index := range skip {
		if index == 0 || index > i.LastIndex {
			return fmt.Errorf("there is no log entry %d to skip: the log ends at %d", index, i.LastIndex)
		}
		if !slices.ContainsFunc(i.Entries, func(e Entry) bool { return e.Index == index }) {
			i.Entries = append(i.Entries, Entry{Index: index, What: replacedBySnapshot, Skip: true})
		}
	}
	return nil
}
