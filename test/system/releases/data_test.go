//go:build system || long

package main

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protodelim"

	"namesrv/fsm/fsmpb"
	"namesrv/test/system/harness"
)

// TestRecordedDirectoriesOpen promises that each peer computes the same tables and the same history from the data
// directory of a release as the release itself.
func TestRecordedDirectoriesOpen(t *testing.T) {
	t.Parallel()
	for _, commit := range releases(t) {
		for _, r := range recordings {
			t.Run(commit+"/"+r.name, func(t *testing.T) {
				harness.Parallel(t)
				prefix := filepath.Join("testdata", commit, r.name)
				c := unpack(t, commit, r)
				harness.CleanUp(t, c.Nodes...)
				harness.StartAll(t, c)
				want, wantRecords := readLines(t, prefix+".txt.gz"), records(t, must(readGzip(prefix+".backup.gz"))(t))
				for _, n := range c.Nodes {
					var got []string
					var backup []byte
					harness.Eventually(t, 30*time.Second, "answers of "+n.ID, func() (err error) {
						if got, err = showAll(t.Context(), n); err == nil {
							backup, err = call(t.Context(), n, http.MethodGet, "/v1/snapshot", nil)
						}
						return err
					})
					compare(t, "answers of "+n.ID, want, withoutAdditions(want, got))
					compare(t, "backup of "+n.ID, wantRecords, records(t, backup))
				}
			})
		}
	}
}

// TestRecordedBackupsRestore promises that the backups of a release can be inspected, and that a restore gives the same
// tables as it did with the release.
func TestRecordedBackupsRestore(t *testing.T) {
	t.Parallel()
	for _, commit := range releases(t) {
		t.Run(commit, func(t *testing.T) {
			harness.Parallel(t)
			dir := filepath.Join("testdata", commit)
			for _, r := range recordings {
				file := harness.WriteFile(t, "backup", string(must(readGzip(filepath.Join(dir, r.name+".backup.gz")))(t)))
				if code, _, stderr := harness.Run(t, "snapshot", "inspect", file); code != 0 {
					t.Errorf("inspect %s: exit code %d: %s", r.name, code, stderr)
				}
			}
			got := must(restore(t.Context(), harness.StartNode(t, "n1"), filepath.Join(dir, restoredFrom+".backup.gz")))(t)
			want := readLines(t, filepath.Join(dir, "restored.txt.gz"))
			compare(t, "answers", want, withoutAdditions(want, got))
		})
	}
}

// releases returns the commits of all recorded releases.
func releases(t *testing.T) (commits []string) {
	t.Helper()
	for _, entry := range must(os.ReadDir("testdata"))(t) {
		commits = append(commits, entry.Name())
	}
	if !slices.Contains(commits, harness.PreviousCommit) {
		t.Fatalf("testdata lacks the release %s", harness.PreviousCommit)
	}
	return commits
}

// unpack returns a stopped cluster with new ports, the present binary and the recorded data directories.
func unpack(t *testing.T, commit string, r recording) *harness.Cluster {
	t.Helper()
	dir := t.TempDir()
	c := &harness.Cluster{}
	if r.peers == 1 {
		c.Nodes = append(c.Nodes, must(harness.NewNode(harness.Binary(t), "n1", dir))(t))
	} else {
		c = must(harness.NewCluster(harness.Binary(t), dir, r.peers))(t)
	}
	tar := exec.Command("tar", "-xzf", "-", "-C", dir)
	tar.Stdin = bytes.NewReader(must(readGzip(filepath.Join("testdata", commit, r.name+".tgz.gz")))(t))
	if out, err := tar.CombinedOutput(); err != nil {
		t.Fatalf("tar: %v: %s", err, out)
	}
	return c
}

// withoutAdditions removes the lines that may be new: settings that the release did not have, and events that the start
// of the peers at new addresses has added to the history.
func withoutAdditions(recorded, got []string) []string {
	settings, lastEvent := map[string]bool{}, 0
	for _, line := range recorded {
		switch words := strings.Fields(line); words[0] {
		case "setting":
			settings[words[1]] = true
		case "event":
			index, _ := strconv.Atoi(words[2])
			lastEvent = max(lastEvent, index)
		}
	}
	return slices.DeleteFunc(got, func(line string) bool {
		words := strings.Fields(line)
		if words[0] == "event" && (words[1] == "leader" || words[1] == "member" || words[1] == "outage") {
			index, _ := strconv.Atoi(words[2])
			return index > lastEvent
		}
		return words[0] == "setting" && !settings[words[1]]
	})
}

// records returns the records of a backup as text. They show state that decides about later commands, such as the host
// of each broker. The header, the settings and the checksum are left out, because they differ between releases.
func records(t *testing.T, backup []byte) (lines []string) {
	t.Helper()
	r := bufio.NewReader(bytes.NewReader(backup))
	if err := protodelim.UnmarshalFrom(r, new(fsmpb.Header)); err != nil {
		t.Fatal(err)
	}
	for {
		record := new(fsmpb.Record)
		if err := protodelim.UnmarshalFrom(r, record); errors.Is(err, io.EOF) {
			return lines
		} else if err != nil {
			t.Fatal(err)
		}
		if meta := record.GetMeta(); meta != nil {
			meta.Options = nil
		}
		if _, isChecksum := record.Kind.(*fsmpb.Record_Checksum); !isChecksum {
			lines = append(lines, record.String())
		}
	}
}

// compare fails the test unless the lines are equal, and prints the first differences.
func compare(t *testing.T, what string, want, got []string) {
	t.Helper()
	if !slices.Equal(want, got) {
		t.Errorf("%s: not what the release showed (- release, + now; nothing if only the order differs):\n%s%s",
			what, onlyIn("-", want, got), onlyIn("+", got, want))
	}
}

// onlyIn prints the first lines that the other list lacks, each after a mark.
func onlyIn(mark string, lines, other []string) string {
	const maxPrinted = 10
	left := map[string]int{}
	for _, line := range other {
		left[line]++
	}
	var text strings.Builder
	count := 0
	for _, line := range lines {
		if left[line]--; left[line] < 0 {
			if count++; count <= maxPrinted {
				fmt.Fprintf(&text, "%s %.600s\n", mark, line)
			}
		}
	}
	if count > maxPrinted {
		fmt.Fprintf(&text, "%s and %d more\n", mark, count-maxPrinted)
	}
	return text.String()
}

func readLines(t *testing.T, path string) []string {
	t.Helper()
	return strings.Split(strings.TrimSpace(string(must(readGzip(path))(t))), "\n")
}

// must returns a function that returns the value, or fails the test if there is an error.
func must[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}
