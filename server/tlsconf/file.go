package tlsconf

import (
	"io/fs"
	"os"
	"sync"

	"namesrv/internal/properties"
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

// readTLSFile reads the TLS property file. It reads a pipe only once.
func readTLSFile(path string) (*properties.File, error) {
	info, err := os.Stat(path)
	if err != nil || info.Mode()&fs.ModeNamedPipe == 0 {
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
