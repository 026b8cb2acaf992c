package harness

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/admin/api"
)

// AwaitVoters waits until the cluster has exactly the wanted members, and all of them are voters. It gets the list of
// members from the first given server.
func AwaitVoters(t *testing.T, at *Node, want ...*Node) {
	t.Helper()
	var ids []string
	for _, n := range want {
		ids = append(ids, n.ID)
	}
	slices.Sort(ids)
	Eventually(t, 30*time.Second, "the voters are "+strings.Join(ids, " "), func() error {
		members, err := at.Members(t.Context())
		if err != nil {
			return err
		}
		var got []string
		for _, m := range members {
			if !m.Voter {
				return fmt.Errorf("%s has no vote", m.ID)
			}
			got = append(got, m.ID)
		}
		if slices.Sort(got); !slices.Equal(got, ids) {
			return fmt.Errorf("the members are %s", got)
		}
		return nil
	})
}

// MemberOf asks the first server for the members of its cluster, and returns the entry for the second server.
func MemberOf(t *testing.T, at, n *Node) api.Member {
	t.Helper()
	members, err := at.Members(Context(t, 10*time.Second))
	if err != nil {
		t.Fatal(err)
	}
	i := slices.IndexFunc(members, func(m api.Member) bool { return m.ID == n.ID })
	if i < 0 {
		t.Fatalf("%s does not list %s", at.ID, n.ID)
	}
	return members[i]
}

// AwaitRemoved waits until a server exits because it was removed from its cluster. It checks the server's last line of
// output.
func AwaitRemoved(t *testing.T, n *Node) {
	t.Helper()
	code, err := n.Process().ExitCode(Context(t, 20*time.Second))
	if err != nil || code != 1 {
		t.Fatalf("exit code %d (%v) of the removed server %s, want 1", code, err, n.ID)
	}
	if last := LastLine(n.Process().Stderr()); !strings.Contains(last, "removed") || !strings.Contains(last, "namesrv cluster join "+n.ID) {
		t.Errorf("the last line of %s does not say that it was removed and how to join it again: %s", n.ID, last)
	}
}

// CheckNotMember fails the test if a server has a Raft log or belongs to a cluster.
func CheckNotMember(t *testing.T, n *Node) {
	t.Helper()
	var status struct {
		State string `json:"state"`
		Term  uint64 `json:"term"`
		Last  uint64 `json:"last_index"`
	}
	if err := json.Unmarshal([]byte(MustCommand(t, n, "cluster", "status", "-o", "json")), &status); err != nil {
		t.Fatal(err)
	}
	if status.State != "waiting" || status.Term != 0 || status.Last != 0 {
		t.Errorf("%s belongs to a cluster: %+v", n.ID, status)
	}
	if _, err := os.Stat(filepath.Join(n.DataDir(), "raft.db")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("%s has a Raft log: %v", n.ID, err)
	}
}

// LastLine returns the last line of a text.
func LastLine(text string) string {
	text = strings.TrimSpace(text)
	return text[strings.LastIndexByte(text, '\n')+1:]
}
