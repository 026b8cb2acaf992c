package files

import "io/fs"

// HasUnixPermissions is false, because Windows uses access lists, which this package neither reads nor changes. The modes
// that package os reports there are invented.
const HasUnixPermissions = false

func ownerIn(fs.FileInfo) Owner { return Owner{} }
