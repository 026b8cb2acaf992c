package harness

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/process"
)

// Run runs the program namesrv with the given arguments and waits until it exits.
func Run(t *testing.T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	p, err := process.Start(process.Config{Path: Binary(t), Args: args, Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Kill)
	code, err = p.ExitCode(Context(t, 2*time.Minute))
	if err != nil {
		t.Fatalf("namesrv %s: %v\n%s%s", strings.Join(args, " "), err, p.Stdout(), p.Stderr())
	}
	return code, p.Stdout(), p.Stderr()
}

// Command runs a namesrv command, such as "cluster status", that sends requests to the HTTP port of the given server.
func Command(t *testing.T, at *Node, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	if at.token != "" {
		args = append(args, "--token-file", WriteFile(t, "token", at.token))
	}
	return Run(t, append(args, "--admin", "http://"+at.Admin)...)
}

// RequireToken gives servers an admin token from their next start on, and returns its file. [Command] passes it.
func RequireToken(t *testing.T, nodes ...*Node) (file string) {
	t.Helper()
	const token = "token-of-a-test"
	file = WriteFile(t, "token", token)
	for _, n := range nodes {
		n.token = token
		n.AddFlags("--admin-token-file", file)
	}
	return file
}

// MustCommand runs a command like [Command] and fails the test if the command fails. It returns the standard output.
func MustCommand(t *testing.T, at *Node, args ...string) string {
	t.Helper()
	code, stdout, stderr := Command(t, at, args...)
	if code != 0 {
		t.Fatalf("namesrv %s at %s: exit code %d: %s", strings.Join(args, " "), at.ID, code, stderr)
	}
	return stdout
}

// FailingCommand runs a command like [Command]. It fails the test unless the command exits with the given code and
// prints one line that contains all given words.
func FailingCommand(t *testing.T, at *Node, code int, words []string, args ...string) {
	t.Helper()
	got, stdout, stderr := Command(t, at, args...)
	if got != code || stdout != "" || strings.Count(stderr, "\n") != 1 {
		t.Errorf("namesrv %s at %s: exit code %d, want %d and one line\n%s%s", strings.Join(args, " "), at.ID, got, code, stdout, stderr)
	}
	CheckWords(t, stderr, words...)
}

// FailsToStart starts a server and fails the test unless the server exits with code 1. The last line that the server
// prints must contain all given words.
func FailsToStart(t *testing.T, n *Node, words ...string) {
	t.Helper()
	Launch(t, n)
	code, err := n.Process().ExitCode(Context(t, 30*time.Second))
	if err != nil {
		n.Kill()
		t.Fatalf("%s did not exit: %v", n.ID, err)
	}
	if code != 1 {
		t.Errorf("exit code %d, want 1", code)
	}
	stderr := n.Process().Stderr()
	CheckWords(t, LastLine(stderr), words...)
	if strings.Contains(stderr, "goroutine ") {
		t.Errorf("a stack trace on standard error:\n%s", stderr)
	}
}

// CheckWords fails the test if one of the given words is missing in a text.
func CheckWords(t *testing.T, text string, words ...string) {
	t.Helper()
	for _, word := range words {
		if !strings.Contains(text, word) {
			t.Errorf("no %q in: %s", word, text)
		}
	}
}

// WriteFile creates a file with the given text in a new folder and returns its path.
func WriteFile(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}
