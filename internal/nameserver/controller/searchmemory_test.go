package controller

import (
	"encoding/binary"
	"hash/maphash"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/fsm/masters"
	"namesrv/internal/nameserver/connindex"
)

// This file saves, restores and identifies the states of the search.

// searchedFields lists every field of the types in which the controller remembers something. The search handles those
// before the slash: save and load must copy them, and key must tell their values apart. It can ignore those after it,
// which hold dependencies, limit logging and concurrency, or serve what the search does not model: replicas, restored
// peers, and the roles of registrations.
var searchedFields = map[reflect.Type]string{
	reflect.TypeFor[Heartbeats](): "byMember byConn / tables clock wake others mu reports toldUnknown",
	reflect.TypeFor[heartbeat](): "heartbeatData pulse conn previous lastSeen gone stopping hasEnd waitsUntil hasGrown " +
		"progress ranIn / usesBoth hasBeaten firstEpoch told",
	reflect.TypeFor[heartbeatData]():   "end timeout / priority",
	reflect.TypeFor[heartbeatSeries](): "first last /",
	reflect.TypeFor[progressBuffer]():  "ends since replicated /",
	reflect.TypeFor[reportedEnds]():    "epoch offsets /",
	reflect.TypeFor[electorTerm]():     "unclear checkedInSync / Elector node term running",
	reflect.TypeFor[Elector]():         "/ tables heartbeats notices log elections failures wake replaced pending mu suspects",
	reflect.TypeFor[Handlers]():        "/ Config notices lines listing lateSlaves lateMasters",
	reflect.TypeFor[notifier]():        "/ brokers masters others",
	reflect.TypeFor[masters.Record](): "Members Master MasterEpoch SyncEpoch InSync Had Restarted Inherited Switchover " +
		"/ Name Cluster NextID Forced",
}

func TestSearchKnowsAllMemory(t *testing.T) {
	for memory, names := range searchedFields {
		listed := strings.Fields(strings.Replace(names, "/", " ", 1))
		for field := range memory.Fields() {
			if !slices.Contains(listed, field.Name) {
				t.Errorf("%s.%s is new: handle it in save, load and key, and add it to searchedFields", memory, field.Name)
			}
		}
		if len(listed) > memory.NumField() {
			t.Errorf("searchedFields lists a field that %s no longer has", memory)
		}
	}
}

// peerMemory is what a peer forgets when it restarts.
type peerMemory struct {
	heartbeats map[int64]heartbeat
	checked    int32
	unclear    map[string]time.Duration
}

func (w *world) save() *worldState {
	s := w.worldState
	s.memory = peerMemory{heartbeats: make(map[int64]heartbeat), unclear: maps.Clone(w.leader.unclear)}
	for m, b := range w.beats.byMember {
		b.progress.ends.offsets = slices.Clip(b.progress.ends.offsets)
		s.memory.heartbeats[m.id] = *b
	}
	checked, _ := w.leader.checkedInSync.Load(searchGroup)
	s.memory.checked, _ = checked.(int32)
	return &s
}

func (w *world) load(s *worldState) {
	w.worldState = *s
	w.beats.byMember, w.beats.byConn = make(map[memberKey]*heartbeat), make(connindex.Index[memberKey])
	clear(w.beats.toldUnknown)
	for id, b := range s.memory.heartbeats {
		m := memberKey{searchGroup, id}
		w.beats.byMember[m] = &b
		for _, conn := range []uint64{b.conn, b.previous} {
			if conn != 0 {
				w.beats.byConn.Add(conn, m)
			}
		}
	}
	w.leader.checkedInSync.Store(searchGroup, s.memory.checked)
	w.leader.unclear = maps.Clone(s.memory.unclear)
}

// stateKey collects what identifies a state, up to the values of epochs and connections, and ages beyond all timeouts.
type stateKey struct {
	bytes  []byte
	epochs []int32 // all that occur, in ascending order
	now    time.Duration
}

func (k *stateKey) numbers(list ...int64) {
	for _, n := range list {
		k.bytes = binary.AppendVarint(k.bytes, n)
	}
	k.bytes = append(k.bytes, 0xff)
}

func (k *stateKey) flags(list ...bool) {
	for _, isSet := range list {
		k.bytes = append(k.bytes, byte(compareBool(isSet, false)))
	}
}

func (k *stateKey) rank(epoch int32) int64 {
	at, found := slices.BinarySearch(k.epochs, epoch)
	return int64(2*at + compareBool(found, false))
}

func (k *stateKey) age(t time.Duration) int64 { return int64(min(k.now-t, defaultTimeout)) }

var keySeed = maphash.MakeSeed()

func (s *worldState) key() uint64 {
	r := s.tables.MasterRecord(searchGroup)
	if r == nil {
		r = new(masters.Record)
	}
	k := stateKey{epochs: []int32{r.MasterEpoch}, now: s.uptime}
	for _, b := range s.brokers {
		for _, e := range b.epochs {
			k.epochs = append(k.epochs, e.epoch)
		}
	}
	slices.Sort(k.epochs)
	k.epochs = slices.Compact(k.epochs)
	k.numbers(r.Master, k.rank(r.MasterEpoch), r.Switchover.To, k.age(0))
	k.numbers(int64(s.written), int64(s.losses), int64(s.repairs), int64(len(s.tables.VacanciesOf(searchGroup))))
	k.numbers(r.InSync...)
	k.flags(r.Restarted, r.Inherited, s.memory.checked == r.SyncEpoch, s.hasForgotten)
	for _, since := range s.memory.unclear {
		k.numbers(k.age(since))
	}
	for _, m := range r.Members {
		k.numbers(m.ID, r.Had[m.ID])
		if b, isKnown := s.memory.heartbeats[m.ID]; isKnown {
			k.addHeartbeat(&b, r.MasterEpoch)
		}
	}
	for _, b := range s.brokers {
		k.bytes = append(k.bytes, b.log+"/"+b.hidden+"/"+s.acked...)
		k.numbers(b.id, int64(b.idle), k.rank(b.epoch), int64(b.master))
		k.flags(b.isUp, b.isRunning, b.isRetired, b.isListed, b.hasLost, b.isCopying, b.isInSync, b.wasNeverMissed)
		for _, e := range b.epochs {
			k.numbers(k.rank(e.epoch), int64(e.start))
		}
	}
	return maphash.Bytes(keySeed, k.bytes)
}

func (k *stateKey) addHeartbeat(b *heartbeat, epoch int32) {
	isAlive, isCurrent := b.isAlive(k.now), b.progress.ends.epoch == epoch
	k.numbers(k.rank(b.end.Epoch), b.end.Offset)
	k.flags(isAlive, b.isStopping(k.now), b.ranIn == epoch, isCurrent)
	if isAlive {
		k.numbers(k.age(b.lastSeen), int64(b.timeout))
		k.flags(b.pulse.isBeating(k.now), b.pulse.isSteady(), b.hasGrown, b.hasEnd, k.now < b.waitsUntil)
	}
	if isCurrent {
		k.numbers(b.progress.ends.offsets...)
		k.flags(b.end.Epoch == epoch || k.now-b.progress.since >= RoleChangeLimit)
	}
	if b.progress.replicated.Epoch == epoch {
		k.numbers(b.progress.replicated.Offset)
	}
}
