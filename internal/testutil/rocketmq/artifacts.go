package rocketmq

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// Version is a release of Apache RocketMQ whose programs are on Maven Central.
type Version string

// Default is the release that the scripts, the tests and this package use unless they name another one.
const Default = V551

// Releases of RocketMQ for tests that depend on a particular one. 4.9.7 is the last 4.x release whose broker is on Maven
// Central.
const (
	V551 Version = "5.5.1"
	V550 Version = "5.5.0"
	V533 Version = "5.3.3"
	V497 Version = "4.9.7"
)

// CacheEnv is the environment variable for the folder in which downloaded programs are kept. The default is a folder in
// the user's cache folder.
const CacheEnv = "NAMESRV_TEST_CACHE"

const (
	fetchTries   = 3
	fetchTimeout = 10 * time.Minute // time limit for one attempt to download programs
)

// Maven modules of RocketMQ to download, together with their dependencies.
var (
	artifacts        = []string{"rocketmq-namesrv", "rocketmq-broker", "rocketmq-tools", "rocketmq-client"}
	furtherArtifacts = []string{"rocketmq-proxy", "rocketmq-container"}
)

// Missing returns which of the programs java and mvn are not installed. The result is empty if none is missing.
func Missing() string { return missing("java", "mvn") }

// MissingForNode returns which of the programs node and npm are not installed. The result is empty if none is missing.
func MissingForNode() string { return missing("node", "npm") }

func missing(programs ...string) string {
	var missing []string
	for _, name := range programs {
		if _, err := exec.LookPath(name); err != nil {
			missing = append(missing, name)
		}
	}
	return strings.Join(missing, ", ")
}

// Artifacts returns the folder with the jar files of a RocketMQ release. It downloads them with Maven if they are not
// in the cache.
func Artifacts(ctx context.Context, v Version) (string, error) {
	return jars(ctx, "rocketmq-"+string(v), v, artifacts)
}

// FurtherArtifacts returns the folder with the jar files of the proxy and the broker container. It downloads them
// with Maven if they are not in the cache.
func FurtherArtifacts(ctx context.Context) (string, error) {
	return jars(ctx, "rocketmq-further-"+string(Default), Default, furtherArtifacts)
}

// GRPCArtifacts returns the folder with the jar files of the gRPC client for Java. It downloads them with Maven if they
// are not in the cache.
func GRPCArtifacts(ctx context.Context) (string, error) {
	const module, version = "rocketmq-client-java", "5.2.2" // this client has its own releases
	return jars(ctx, module+"-"+version, version, []string{module})
}

func jars(ctx context.Context, name string, v Version, modules []string) (string, error) {
	return cachedFolder(ctx, name, func(ctx context.Context, tmp string) (string, error) {
		dir := filepath.Join(tmp, "jars")
		return dir, fetchJars(ctx, tmp, dir, v, modules)
	})
}

// cachedFolder returns the path of a folder in the cache for downloads. If this folder does not exist, cachedFolder
// calls the given function, which downloads into a temporary folder and returns the folder to move into the cache. If
// the download fails, cachedFolder tries again, up to fetchTries times in total.
func cachedFolder(ctx context.Context, name string, fetch func(ctx context.Context, tmp string) (string, error)) (string, error) {
	cache, err := cacheDir()
	if err != nil {
		return "", err
	}
	if dir := filepath.Join(cache, name); isDir(dir) {
		return dir, nil
	}
	dir, unlock, err := LockCached(ctx, name)
	if err != nil {
		return "", err
	}
	defer unlock()
	if isDir(dir) { // another process created the folder while this one waited for the lock
		return dir, nil
	}
	for try := 1; ; try++ {
		err = downloadFolder(ctx, cache, dir, fetch)
		if err == nil {
			return dir, nil
		}
		if try == fetchTries || ctx.Err() != nil {
			return "", fmt.Errorf("fetch %s (%d tries): %w", name, try, err)
		}
	}
}

// LockCached locks a file or folder in the cache for downloads, and returns its path. The file or folder need not exist
// yet. Other calls with the same name wait until the returned function is called, even in other processes.
func LockCached(ctx context.Context, name string) (path string, unlock func(), err error) {
	cache, err := cacheDir()
	if err != nil {
		return "", nil, err
	}
	path = filepath.Join(cache, name)
	unlock, err = lockFile(ctx, path+".lock")
	return path, unlock, err
}

// downloadFolder downloads a folder of the cache. It moves the folder into the cache only after the download has
// succeeded. Therefore, every folder in the cache is complete.
func downloadFolder(ctx context.Context, cache, dir string, fetch func(ctx context.Context, tmp string) (string, error)) error {
	tmp, err := os.MkdirTemp(cache, "fetch-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(tmp)
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	made, err := fetch(ctx, tmp)
	if err != nil {
		return err
	}
	return os.Rename(made, dir)
}

// fetchJars downloads Maven modules and their dependencies into a folder. For this, it writes a Maven project file
// (pom.xml) into a temporary folder.
func fetchJars(ctx context.Context, tmp, dir string, v Version, modules []string) error {
	pom := filepath.Join(tmp, "pom.xml")
	if err := os.WriteFile(pom, []byte(pomFor(v, modules)), 0o644); err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, "mvn", "-q", "-B", "-f", pom, "dependency:copy-dependencies", "-DoutputDirectory="+dir)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("mvn: %w: %s", err, tail(string(out), 5))
	}
	for _, m := range modules {
		if _, err := os.Stat(filepath.Join(dir, m+"-"+string(v)+".jar")); err != nil {
			return errors.New("mvn reported success but did not download " + m)
		}
	}
	return nil
}

func pomFor(v Version, modules []string) string {
	var b strings.Builder
	b.WriteString(`<project xmlns="http://maven.apache.org/POM/4.0.0"><modelVersion>4.0.0</modelVersion>` +
		`<groupId>test</groupId><artifactId>jars</artifactId><version>1</version><packaging>pom</packaging><dependencies>`)
	for _, m := range modules {
		fmt.Fprintf(&b, `<dependency><groupId>org.apache.rocketmq</groupId><artifactId>%s</artifactId><version>%s</version></dependency>`, m, v)
	}
	b.WriteString(`</dependencies></project>`)
	return b.String()
}

func cacheDir() (string, error) {
	dir := os.Getenv(CacheEnv)
	if dir == "" {
		user, err := os.UserCacheDir()
		if err != nil {
			return "", fmt.Errorf("no cache folder, set %s: %w", CacheEnv, err)
		}
		dir = filepath.Join(user, "namesrv-test")
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", fmt.Errorf("make the cache folder: %w", err)
	}
	return filepath.Abs(dir)
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

func tail(s string, lines int) string {
	all := strings.Split(strings.TrimSpace(s), "\n")
	return strings.Join(all[max(0, len(all)-lines):], "\n")
}
