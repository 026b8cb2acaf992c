package input

import (
	"os"
	"os/user"
	"path/filepath"
	"strings"
)

// Home returns the home directory of this user, or "" if there is none. Like Java, it also works without $HOME.
func Home() string {
	if home, err := os.UserHomeDir(); err == nil {
		return home
	}
	if u, err := user.Current(); err == nil {
		return u.HomeDir
	}
	return ""
}

// ExpandHome replaces a leading ~ with the home directory. Shells do not do that in files, variables and --flag=~/path.
// A path that exists as written stays, because releases before 1.2.0 have stored data in a directory named ~.
func ExpandHome(path string) string {
	if path != "~" && !strings.HasPrefix(path, "~/") {
		return path
	}
	home := Home()
	if _, err := os.Lstat(path); err == nil || home == "" {
		return path
	}
	return filepath.Join(home, path[1:])
}
