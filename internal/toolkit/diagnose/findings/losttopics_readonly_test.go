package findings

import (
	"strings"
	"testing"
)

func TestRestoreOfReadOnlyTopicsIsLeftToTheOperator(t *testing.T) {
	steps := restoreSteps(&Group{Name: "a", Lost: []string{"T"}, LostReadOnly: 1})
	if !strings.Contains(steps, "namesrv topic restore --perm 6 a") || strings.Contains("\n"+steps, "\nnamesrv") {
		t.Errorf("want only comments, one of them with --perm 6; got:\n%s", steps)
	}
}
