package main

import (
	"archive/tar"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"io"
	"time"
)

// datedDebug is the time layout for the archive's top-level directory and default name.
const datedDebug = "namesrv-debug-2006-01-02T150405Z"

// writeDebugArchive writes a manifest and the collected items as a gzipped tar file.
func writeDebugArchive(w io.Writer, started time.Time, items []debugItem, missing []string) error {
	manifest, err := json.MarshalIndent(map[string]any{
		"version": programVersion(), "commit": programCommit(), "started": started, "missing": missing,
	}, "", "  ")
	if err != nil {
		return err
	}
	compressed := gzip.NewWriter(w)
	archive := tar.NewWriter(compressed)
	for _, item := range append([]debugItem{{name: "manifest.json", data: manifest}}, items...) {
		name := started.Format(datedDebug) + "/" + item.name
		header := &tar.Header{Name: name, Mode: 0o600, Size: int64(len(item.data)), ModTime: started}
		if err := archive.WriteHeader(header); err != nil {
			return err
		}
		if _, err := archive.Write(item.data); err != nil {
			return err
		}
	}
	return cmp.Or(archive.Close(), compressed.Close())
}
