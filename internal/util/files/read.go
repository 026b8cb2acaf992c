package files

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
)

// Read returns the content of a file, or an error if the file has more than limit bytes. It does not trust the size in
// the file's metadata: a device or a pipe has size 0 there, but can send data for ever.
func Read(path string, limit int64) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	if info, err := file.Stat(); err == nil && info.IsDir() {
		return nil, fmt.Errorf("%s is a directory, not a file", path)
	}
	text, err := ReadAll(file, limit)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	return text, nil
}

// ReadAll reads r to its end. It returns an error if r has more than limit bytes.
func ReadAll(r io.Reader, limit int64) ([]byte, error) {
	text, err := io.ReadAll(io.LimitReader(r, limit+1))
	if err == nil && int64(len(text)) > limit {
		return nil, fmt.Errorf("it has more than the limit of %d bytes", limit)
	}
	return text, err
}

// FileInTheWay returns the part of a directory's path that is a file, or "" if there is none. Windows reports a
// path below a file as missing, so the error of an operation does not tell.
func FileInTheWay(dir string) string {
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if info, err := os.Stat(dir); err == nil && !info.IsDir() {
			return dir
		}
	}
	return ""
}
