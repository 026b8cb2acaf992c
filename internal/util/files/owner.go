package files

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// Owner is the user and group that get the files which root creates, so that a command run with sudo does not lock the
// server out. Files change hands as they are created, not at the end of a command, which may fail or be killed.
//
// Files stay with their creator if that is not root, if root could no longer use them itself, or if the system refuses
// the change, as on NFS with root_squash. The zero Owner changes nothing.
type Owner struct {
	uid, gid   int
	isKnown    bool
	needsChown bool
}

// OwnerOf returns the owner of a file or, if it does not exist, of the nearest directory above it.
func OwnerOf(path string) Owner {
	for {
		if info, err := os.Stat(path); err == nil {
			o := ownerIn(info)
			o.needsChown = o.isKnown && os.Geteuid() == 0 && o.wouldBeLockedOut(path, info)
			return o
		}
		if path == filepath.Dir(path) {
			return Owner{}
		}
		path = filepath.Dir(path)
	}
}

// IsCurrentUser reports whether this process runs as the owner.
func (o Owner) IsCurrentUser() bool { return o.isKnown && o.uid == os.Geteuid() }

// wouldBeLockedOut reports whether the owner of path depends on getting the files that root creates there.
func (o Owner) wouldBeLockedOut(path string, info fs.FileInfo) bool {
	switch {
	case o.uid == 0: // the server may read a file of root through its group
		return !info.IsDir() && o.gid != os.Getegid()
	case info.Mode()&fs.ModeSticky != 0: // shared by many users, like /tmp
		return false
	}
	return canActFor(o.uid, path)
}

func (o Owner) giveFile(f *os.File) error {
	if !o.needsChown {
		return nil
	}
	return unlessRefused(f.Chown(o.uid, o.gid))
}

func (o Owner) givePath(path string) error {
	if !o.needsChown {
		return nil
	}
	return unlessRefused(os.Lchown(path, o.uid, o.gid))
}

// GiveDir gives the owner a directory that this process has just created, with everything in it.
func (o Owner) GiveDir(path string) error {
	if !o.needsChown {
		return nil
	}
	parent, err := os.OpenRoot(filepath.Dir(path)) // no symbolic link can lead out of it
	if err != nil {
		return err
	}
	defer parent.Close()
	return fs.WalkDir(parent.FS(), filepath.Base(path), func(name string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return unlessRefused(parent.Lchown(name, o.uid, o.gid))
	})
}

func unlessRefused(err error) error {
	if IsRefusal(err) {
		return nil
	}
	return err
}

// OpenFile is like [os.OpenFile]. If it creates the file, it gives it to the owner.
func (o Owner) OpenFile(path string, flag int, mode fs.FileMode) (*os.File, error) {
	if flag&os.O_CREATE == 0 || !o.needsChown {
		return os.OpenFile(path, flag, mode)
	}
	f, err := os.OpenFile(path, flag|os.O_EXCL, mode)
	if errors.Is(err, fs.ErrExist) {
		return os.OpenFile(path, flag, mode)
	}
	if err != nil {
		return nil, err
	}
	return o.giveOrRemove(f)
}

func (o Owner) giveOrRemove(created *os.File) (*os.File, error) {
	if err := o.giveFile(created); err != nil {
		return nil, errors.Join(err, created.Close(), os.Remove(created.Name()))
	}
	return created, nil
}

// OpenFile is like [os.OpenFile]. A new file gets the [Owner] of its directory.
func OpenFile(path string, flag int, mode fs.FileMode) (*os.File, error) {
	return OwnerOf(path).OpenFile(path, flag, mode)
}

// CreateTemp is like [os.CreateTemp]. The file gets the [Owner] of the directory.
func CreateTemp(dir, pattern string) (*os.File, error) {
	f, err := os.CreateTemp(dir, pattern)
	if err != nil {
		return nil, err
	}
	return OwnerOf(dir).giveOrRemove(f)
}
