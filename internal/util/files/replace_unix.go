//go:build unix

package files

import (
	"io/fs"

	"github.com/google/renameio/v2"
)

func replaceTarget(target string, text []byte, mode fs.FileMode) error {
	draft, err := renameio.NewPendingFile(target, renameio.WithPermissions(mode), renameio.WithExistingPermissions())
	if err != nil {
		return err
	}
	defer draft.Cleanup()
	if _, err := draft.Write(text); err != nil {
		return err
	}
	if err := OwnerOf(target).giveFile(draft.File); err != nil {
		return err
	}
	return draft.CloseAtomicallyReplace()
}
