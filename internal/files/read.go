package files

import (
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"
)

// Read returns the content of a file, or an error if the file has more than limit bytes. It does not trust the size in
// the file's metadata: a device or a pipe has size 0 there, but can send data for ever.
func Read(path string, limit int64) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	text, err := ReadAll(file, limit)
	if errors.Is(err, syscall.EISDIR) {
		return nil, fmt.Errorf("%s is a directory, not a file", path)
	}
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
