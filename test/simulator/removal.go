package simulator

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"time"
)

// setAsideWrites is the number of disk writes with which a removed peer sets its data aside.
const setAsideWrites = 7

// Rejoin runs "namesrv cluster remove" and then "namesrv cluster join" for a peer, if a majority remains. The peer
// crashes just before the given write of those that set its data aside, counted from 1. With 0, it does not crash.
func Rejoin(peer string, crashAt int) Step {
	return action("Rejoin", func(w *world) {
		p := w.peer(peer)
		if w.memberChanges > 0 || w.isRestoring() || p.isVoter && len(w.voters()) < 3 {
			return
		}
		member := identityIn(p.dir).MemberID
		w.spawn(func() { p.followRemoval(member, crashAt) })
		isRemoved := false
		w.changeMembers(func() bool {
			isRemoved = isRemoved || p.remove(member)
			return isRemoved && p.join()
		})
	}, peer, crashAt)
}

func (d *dice) rejoin() Step { return Rejoin(d.peer(), d.IntN(1+setAsideWrites)) }

// remove asks another peer to remove this one, and reports whether it is no longer a member.
func (p *peer) remove(id string) bool {
	at := p.w.someoneOf(p.others())
	text, ok := at.http(http.MethodDelete, "/v1/members/"+id, "")
	p.w.timeline.add("admin", fmt.Sprintf("DELETE %s at %s: %t %s", id, at, ok, text))
	return ok || bytes.Contains(text, []byte("unknown member"))
}

// followRemoval crashes a removed peer while it moves its data, and checks that the data survives.
func (p *peer) followRemoval(member string, crashAt int) {
	w := p.w
	for identityIn(p.dir).MemberID == member && w.ctx.Err() == nil {
		p.awaitDiskWrite()
		if id := identityIn(p.dir); !id.Removed || id.MemberID != member {
			continue
		}
		p.wasCurrent, p.wasEmpty = time.Time{}, time.Now()
		if crashAt--; crashAt == 0 {
			w.settle()
			w.result.Reached[crashedInMove]++
			w.timeline.add("step", p.name+" crashes while it sets its data aside")
			p.halt(killed)()
		}
	}
	aside := filepath.Join(p.dir, "removed")
	_, err := os.Stat(filepath.Join(aside, "raft.db"))
	isKept := err == nil && identityIn(aside).MemberID == member
	w.expect(obeysAdmins, isKept, p.name, "%s has not kept the data of %s", p, member)
}

// identity is what a data directory says about its member.
type identity struct {
	MemberID string `json:"member_id"`
	UUID     string `json:"cluster_uuid"`
	Removed  bool   `json:"removed"`
}

// identityIn returns the zero identity for an empty directory.
func identityIn(dir string) (id identity) {
	if text, err := os.ReadFile(filepath.Join(dir, "identity.json")); err == nil {
		must(json.Unmarshal(text, &id))
	}
	return id
}
