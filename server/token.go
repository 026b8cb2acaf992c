package server

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"

	"namesrv/internal/util/files"
	"namesrv/internal/util/input"
	"namesrv/server/config"
)

const maxTokenFile = 4096 // size limit of the token file in bytes

// ReadToken reads the token of the admin API from a file. The token travels in an HTTP
// header, so it must be one word of visible ASCII characters.
func ReadToken(file string) (string, error) {
	text, err := input.ReadText(file, maxTokenFile)
	if err != nil {
		return "", err
	}
	token := input.Trim(text)
	invalid := strings.ContainsFunc(token, func(r rune) bool { return r <= ' ' || r > '~' })
	if token == "" || invalid {
		return "", fmt.Errorf("%s must contain a single token of at most %d printable ASCII characters, without spaces",
			file, maxTokenFile)
	}
	return token, nil
}

// adminToken returns the token of the admin API from the file that --admin-token-file names, or "" if this flag is not
// set. If the file does not exist, but its path is in the data directory, adminToken calls newToken, which must create
// the file and return the new token.
func adminToken(cfg *config.Config, newToken func(*config.Config) (string, error)) (string, error) {
	file := cfg.AdminTokenFile
	if file == "" {
		return "", nil
	}
	token, err := ReadToken(file)
	dir := filepath.Dir(file)
	isInDataDir := dir == filepath.Clean(cfg.DataDir) || dir == cfg.UsualDataDir // the manual's examples name the latter
	switch {
	case errors.Is(err, fs.ErrNotExist) && isInDataDir:
		return newToken(cfg)
	case err != nil:
		return "", fmt.Errorf("--admin-token-file: %w", err)
	}
	return token, nil
}

// createToken writes a new token for the admin API into the data directory, where commands in the
// same container find it.
func createToken(cfg *config.Config) (string, error) {
	// The data directory comes first, because a token alone would make the usual one look used at the next start.
	for _, dir := range []string{cfg.DataDir, filepath.Dir(cfg.AdminTokenFile)} {
		if err := createDataDir(dir); err != nil {
			return "", err
		}
	}
	token := rand.Text()
	if err := files.Replace(cfg.AdminTokenFile, []byte(token+"\n"), 0o600); err != nil {
		return "", fmt.Errorf("--admin-token-file: %w", err)
	}
	cfg.Logger.Info("created a token for the admin API", "file", cfg.AdminTokenFile)
	return token, nil
}
