package access

import (
	"strings"
	"testing"
)

const someViews = `views:
  outside:
    from: ["192.168.0.0/16", "2001:db8::/32"]
    addresses:
      "*.mq.svc:10911": "*.example.com:10911"
      "10.0.4.10:10911": "mq.example.com:30911"
`

func TestFileIsDividedIntoPolicyAndViews(t *testing.T) {
	for _, text := range []string{"allow:\n  - role: read # everybody\n" + someViews, someViews + "allow:\n  - role: read # everybody\n"} {
		f, err := ParseFile(text)
		if err != nil {
			t.Fatal(err)
		}
		if f.Text != "allow:\n  - role: read # everybody\n" || len(f.Policy.Allow) != 1 || FormatViews(f.Views) != someViews {
			t.Errorf("policy %q, views %q", f.Text, FormatViews(f.Views))
		}
	}
}

func TestFileWithOnePart(t *testing.T) {
	tests := []struct {
		text                string
		hasPolicy, hasViews bool
	}{{someViews, false, true}, {"views: {}", false, true}, {"allow: [{role: read}]", true, false}, {"mode: enforce\nviews: {}", false, true}}
	for _, tt := range tests {
		if f, err := ParseFile(tt.text); err != nil || (f.Policy != nil) != tt.hasPolicy || f.HasViews != tt.hasViews {
			t.Errorf("%q: %+v, %v", tt.text, f, err)
		}
	}
}

func TestMistakesInViewsNameTheirLine(t *testing.T) {
	const begin = "views:\n  outside:\n    addresses:\n"
	for text, want := range map[string]string{
		"views:\n":                                 `line 1: "views" must be`,
		"views:\n  default: {}\n":                  "line 2: the view name \"default\" is reserved",
		"views:\n  a: {}\n  a: {}\n":               `line 3: "a" is given twice`,
		"views:\n  a:\n    address: {}\n":          `line 3: unknown field "address"`,
		"views:\n  a:\n    from: [office]\n":       `line 3: "office" is neither`,
		begin + "      - a:1\n":                    `line 4: "addresses" must contain`,
		begin + "      a:1: b\n":                   `line 4: "b" is not of the form HOST:PORT`,
		begin + "      a:1: b:1\n      a:1: c:1\n": `line 5: "a:1" is given twice`,
		begin + "      *.svc:1: b:1\n":             "line 4: did not find expected alphabetic or numeric character: put patterns",
		"views:\n  a:\n    from: &n [10.0.0.0/8]\nallow:\n  - {role: read, from: *n}\n": "line 1: the rules must be valid without the views section",
	} {
		if _, err := ParseFile(text); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestJoinedFileCanBeApplied(t *testing.T) {
	for _, policy := range []string{"allow:\n- role: read\n", "  allow:\n  - role: read", `{"allow": [{"role": "read"}]}`} {
		if f, err := ParseFile(JoinFile(policy, someViews)); err != nil || f.Policy == nil || FormatViews(f.Views) != someViews {
			t.Errorf("%q: %+v, %v", policy, f, err)
		}
	}
}
