package repocheck

import (
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"
)

// Such a comparison compiles for Windows, so go vet does not notice that it is never true there.
func TestErrorNumbersArePortable(t *testing.T) {
	portable, err := os.ReadFile("internal/util/sysio/errno_unix.go")
	if err != nil {
		t.Fatal(err)
	}
	names := regexp.MustCompile(`syscall\.E[A-Z]+`).FindAllString(string(portable), -1)
	unixOnly := regexp.MustCompile(strings.Join(names, "|"))
	isExempt := regexp.MustCompile(`^test/system/|_(unix|linux|darwin)(_test)?\.go$`)
	err = fs.WalkDir(os.DirFS("."), ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || !strings.HasSuffix(path, ".go") || isExempt.MatchString(path) {
			return err
		}
		text, err := os.ReadFile(path)
		if name := unixOnly.Find(text); name != nil {
			t.Errorf("%s: %s never matches on Windows: use its namesake in internal/system", path, name)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
