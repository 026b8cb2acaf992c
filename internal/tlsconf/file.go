package tlsconf

import (
	"io/fs"
	"os"
	"slices"
	"sync"

	"namesrv/cluster/disk"
	"namesrv/internal/settings"
	"namesrv/internal/util/properties"
	"namesrv/server/config"
)

// pipes holds the TLS property files that came through a pipe. The client port and the connections to brokers each ask
// for the settings, and a second read would find the pipe empty, which means no protection.
var pipes struct {
	sync.Mutex
	read []pipe
}

type pipe struct {
	info fs.FileInfo
	file *properties.File
	err  error
}

// isPipe reports whether a file can be read only once, which also applies to a terminal.
func isPipe(path string, info fs.FileInfo) bool {
	return info.Mode()&(fs.ModeNamedPipe|fs.ModeCharDevice) != 0 && path != os.DevNull
}

// readTLSFile reads the TLS property file. It reads a pipe only once.
func readTLSFile(path string) (*properties.File, error) {
	info, err := os.Stat(path)
	if err != nil || !isPipe(path, info) {
		return properties.ReadFile(path)
	}
	pipes.Lock()
	defer pipes.Unlock()
	for _, p := range pipes.read {
		if os.SameFile(p.info, info) {
			return p.file, p.err
		}
	}
	file, err := properties.ReadFile(path)
	pipes.read = append(pipes.read, pipe{info, file, err})
	return file, err
}

// NamesPipe reports whether any setting, not only for TLS, names a file that can be read only once.
func NamesPipe(cfg *config.Config) bool {
	values, _ := loadTLSSettings(cfg) // Check reports the error
	id := disk.ReadIdentity(cfg.DataDir)
	isPastBootstrap := id.UUID != "" || id.Removed
	paths := []string{cfg.ConfigFile}
	for _, key := range settings.All() {
		isUnread := key.Name == settings.BackupDir || (key.Name == settings.KVConfigPath && isPastBootstrap)
		if settings.IsPath(key.Name) && !isUnread { // an unread path may be on a share that hangs
			paths = append(paths, values.text(key.Name))
		}
	}
	return slices.ContainsFunc(paths, func(path string) bool {
		info, err := os.Stat(path)
		return err == nil && isPipe(path, info)
	})
}
