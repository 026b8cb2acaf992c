package advice

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"strings"
	"testing"

	"namesrv/cluster"
	"namesrv/cluster/disk"
	"namesrv/internal/membership"
)

func TestAdvice(t *testing.T) {
	refused := func(reason cluster.Reason) error {
		return &cluster.Error{Kind: cluster.ErrRefused, Reason: reason, Node: "n4", Address: "ns4:9875", Text: "facts"}
	}
	tests := map[string]struct {
		err  error
		want string
	}{
		"none":              {errors.New("disk full"), ""},
		"in use":            {fmt.Errorf("%w: /data", disk.ErrInUse), "stop that process"},
		"other node":        {fmt.Errorf("%w: /data", disk.ErrOtherNode), "--node-id"},
		"damaged":           {fmt.Errorf("start Raft: %w", disk.ErrDamaged), "--replace"},
		"no reason":         {refused(""), ""},
		"waiting":           {refused(cluster.NotAdmitted), "namesrv cluster join n4 ns4:9875"},
		"lost directory":    {refused(cluster.LostDirectory), "namesrv cluster join n4 ns4:9875 --replace"},
		"removed":           {&cluster.Error{Kind: cluster.ErrRemoved, Node: "n4"}, "namesrv cluster join n4 HOST:PORT"},
		"removed container": {&cluster.Error{Kind: cluster.ErrRemoved}, "NAMESRV_ON_REMOVED=wait"},
		"stopped container": {refused(cluster.UnknownHost), "a removed peer cannot start"},
		"other cluster":     {&cluster.Error{Reason: cluster.OtherCluster}, "the only copy"},
		"refused recovery, rejoin": {&cluster.Error{Reason: cluster.StillRunning, Node: "n3", Address: "n3:9875"},
			"namesrv cluster join n3 n3:9875 --replace"},
		"refused recovery, repeat": {&cluster.Error{Reason: cluster.StillRunning}, "repeat namesrv recover --yes"},
		"second recovery":          {&cluster.Error{Reason: cluster.Replaced}, "docs/recover.md#two-clusters-are-running"},
		"closed port":              {refused(cluster.Unreachable), "a removed peer cannot start"},
		"new node ID":              {refused(cluster.NewNodeID), "namesrv cluster join n4 ns4:9875 --replace"},
		"unrelated replica": {
			&cluster.Error{Reason: cluster.UnrelatedPeer, Node: "n4", Address: "ns4:9875", OldNode: "n3", Replica: true},
			"namesrv cluster remove n3 && namesrv cluster join n4 ns4:9875 --replica",
		},
		"entry":             {&cluster.BadEntryError{Index: 7, Err: errors.New("unknown")}, "namesrv recover --skip 7"},
		"copied directory":  {&cluster.DuplicateError{Member: "n4-1", Address: "ns4:9875"}, "runs on a clone or an old copy, disable it"},
		"retired copy":      {&cluster.Error{Reason: cluster.Copied}, "namesrv recover --peer-advertise"},
		"another secret":    {fmt.Errorf("dial: %w", &cluster.UntrustedError{Address: "ns4:9875", Err: errors.New("bad")}), "--peer-secret-file"},
		"not a peer's port": {fmt.Errorf("dial: %w", cluster.ErrNoPeer), "--peer-advertise"},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			if got := For(tt.err); !strings.Contains(got, tt.want) || (tt.want == "") != (got == "") {
				t.Errorf("%q, want %q", got, tt.want)
			}
			if text := Add(tt.err).Error(); !strings.HasPrefix(text, tt.err.Error()) {
				t.Errorf("%q does not begin with the error", text)
			}
		})
	}
}

// TestEmptiedPeerIsToldToWait requires the flag without which an empty peer may create a cluster of its own.
func TestEmptiedPeerIsToldToWait(t *testing.T) {
	all := []error{disk.ErrDamaged, &cluster.TermError{}, &cluster.Error{Kind: cluster.ErrRefused, Reason: cluster.OtherCluster}}
	for reason := range reasonAdvice {
		if reason != cluster.FormedStandalone { // that peer has --bootstrap-expect, and is meant to bootstrap
			all = append(all, &cluster.Error{Reason: reason})
		}
	}
	for _, err := range all {
		if text := For(err); strings.Contains(text, " aside") && !strings.Contains(text, membership.StartEmpty) {
			t.Errorf("%q does not say how to start the empty peer", text)
		}
	}
}

// TestEachReasonHasAdvice checks that an operator gets advice for every error reason in the source
// of package cluster.
func TestEachReasonHasAdvice(t *testing.T) {
	file, err := parser.ParseFile(token.NewFileSet(), "../../cluster/internal/errs/reason.go", nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	found := 0
	ast.Inspect(file, func(n ast.Node) bool {
		spec, ok := n.(*ast.ValueSpec)
		if !ok {
			return true
		}
		if kind, _ := spec.Type.(*ast.Ident); kind == nil || kind.Name != "Reason" {
			return true
		}
		found++
		reason := strings.Trim(spec.Values[0].(*ast.BasicLit).Value, `"`)
		if For(&cluster.Error{Reason: cluster.Reason(reason)}) == "" {
			t.Errorf("no advice for %s", spec.Names[0].Name)
		}
		return true
	})
	if found == 0 {
		t.Error("no reasons found")
	}
}
