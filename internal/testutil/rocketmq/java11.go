package rocketmq

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// Java11 returns the directory that contains the java command of JDK 11, for [BrokerConfig.JavaDir]. It installs the JDK
// from conda-forge with micromamba if it is not in the cache.
//
// Only on such an old JDK does a broker notice that a message has left the page cache, which makes it send a consumer
// without an offset to the end of the queue.
func Java11(ctx context.Context) (string, error) {
	prefix, unlock, err := LockCached(ctx, "java-11")
	if err != nil {
		return "", err
	}
	defer unlock()
	dir := filepath.Join(prefix, "bin")
	if _, err := os.Stat(filepath.Join(dir, "java")); err == nil {
		return dir, nil
	}
	install := exec.CommandContext(ctx, "micromamba", "create", "-q", "-y", "-p", prefix, "-c", "conda-forge", "openjdk=11")
	if out, err := install.CombinedOutput(); err != nil {
		return "", fmt.Errorf("install Java 11: %w\n%s", err, out)
	}
	return dir, nil
}
