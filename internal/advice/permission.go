package advice

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"namesrv/internal/util/files"
	"namesrv/internal/util/shell"
)

// AddOnPermission adds advice to an error if the server's user was denied access to a file. dataDir is "" if it is not
// known yet.
func AddOnPermission(err error, dataDir string) error {
	denied, ok := errors.AsType[*fs.PathError](err)
	if !ok || !errors.Is(denied, fs.ErrPermission) || !files.HasUnixPermissions {
		return err
	}
	return fmt.Errorf("%w; %s", err, adviseOnDenied(absolute(denied.Path), absolute(dataDir)))
}

func adviseOnDenied(path, dataDir string) string {
	uid := os.Geteuid()
	obstacle, isClosed := nearestVisible(path)
	asRoot := fmt.Sprintf("if the server is meant to run as UID %d, run as root: ", uid)
	switch {
	case files.OwnerOf(obstacle).IsCurrentUser():
		return fmt.Sprintf("%s already belongs to this user (UID %d): check its mode, and any SELinux or AppArmor policy",
			shell.Word(obstacle), uid)
	case contains(dataDir, obstacle):
		if target, err := filepath.EvalSymlinks(dataDir); err == nil { // chown -R does not follow links
			dataDir = target
		}
		return asRoot + fmt.Sprintf("chown -R %d %s", uid, shell.Word(dataDir))
	case obstacle == path:
		return asRoot + fmt.Sprintf("chown %d %s", uid, shell.Word(path))
	case !isClosed && contains(path, dataDir):
		return asRoot + fmt.Sprintf("mkdir -p %[2]s && chown %[1]d %[2]s", uid, shell.Word(dataDir))
	}
	// No command to paste: the directory may be one like /root or /etc/ssl/private.
	return fmt.Sprintf("this user (UID %d) has no access to the directory %s: choose another path or, "+
		"if only namesrv uses that directory, chown it", uid, shell.Word(obstacle))
}

// nearestVisible returns path, or the nearest directory above it that this user can see. isClosed reports whether that
// directory cannot be entered.
func nearestVisible(path string) (visible string, isClosed bool) {
	for {
		_, err := os.Stat(path)
		if err == nil || path == filepath.Dir(path) {
			return path, isClosed
		}
		path, isClosed = filepath.Dir(path), errors.Is(err, fs.ErrPermission)
	}
}

// contains reports whether path is dir or lies below it.
func contains(dir, path string) bool {
	relative, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(relative)
}

func absolute(path string) string {
	if abs, err := filepath.Abs(path); err == nil && path != "" {
		return abs
	}
	return path
}
