package rocketmq

import (
	"embed"
	"os"
	"path/filepath"
)

// sources contains small programs in Java and JavaScript that use the RocketMQ clients.
//
//go:embed testdata
var sources embed.FS

// writeSource copies one of the embedded source files into a folder and returns the path of the copy.
func writeSource(dir, name string) (string, error) {
	text, err := sources.ReadFile("testdata/" + name)
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, name)
	return path, os.WriteFile(path, text, 0o644)
}
