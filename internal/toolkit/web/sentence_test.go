package web

import (
	"strings"
	"testing"

	"namesrv/admin/api"
)

// TestSteps writes commands in «», and links in [].
func TestSteps(t *testing.T) {
	const odd = "x: namesrv cluster remove n1"
	for _, c := range []struct{ fix, broker, want string }{
		{"# start b\nnamesrv topic restore a\n# c:\n# d", "b", "Start [b].|«namesrv topic restore a»|C:|D."},
		{"# start namesrv on b again", "b", "Start namesrv on [b] again."},
		{"# to forget b: namesrv topic restore --forget b", "b", "To forget [b]: «namesrv topic restore --forget b»"},
		{`# run: namesrv broker evict -- 'it'\''s' 10.0.0.1:1`, "it's", `Run: «namesrv broker evict -- 'it'\''s' 10.0.0.1:1»`},
		{"# namesrv broker evict b", "b", "«namesrv broker evict b»"},
		{"# one that namesrv controller list shows", "b", "One that «namesrv controller list» shows."},
		{"# create it with: mqadmin updateTopic -t b", "b", "Create it with: «mqadmin updateTopic -t b»"},
		{"# see: namesrv doctor; reboot", "b", "See: «namesrv doctor»; reboot."},
		{"# start " + odd, odd, "Start " + odd + "."},
	} {
		all := stepsOf(c.fix, []api.Object{{Kind: "broker", Name: c.broker}})
		var lines []string
		for _, s := range append(all.First, all.More...) {
			line := ""
			if s.Command != "" {
				line = "«" + s.Command + "»"
			}
			for _, p := range s.ByHand {
				switch {
				case p.Command:
					line += "«" + p.Text + "»"
				case p.Path != "":
					line += "[" + p.Text + "]"
				default:
					line += p.Text
				}
			}
			lines = append(lines, line)
		}
		if got := strings.Join(lines, "|"); got != c.want {
			t.Errorf("got  %s\nwant %s", got, c.want)
		}
	}
}
