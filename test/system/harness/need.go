package harness

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// ErrUnable is returned if a test wants to cause a fault, such as a cut network link, but the machine does not support
// this or the user lacks the permission.
var ErrUnable = errors.New("this fault cannot be made here")

// downloadTimeout is the time limit for the first download of Java programs. Later test runs find them in the cache
// folder.
const downloadTimeout = 15 * time.Minute

// skipOrFail skips the test because something is not installed. With NAMESRV_SYSTEMTEST=1, it fails the test instead.
func skipOrFail(t *testing.T, what string) {
	t.Helper()
	if os.Getenv("NAMESRV_SYSTEMTEST") == "1" {
		t.Fatal("not installed: " + what)
	}
	skip(t, "not installed: "+what)
}

// skip skips the test, and records the reason in the file from which scripts/test builds its summary.
func skip(t *testing.T, reason string) {
	t.Helper()
	if path := os.Getenv("NAMESRV_NOT_RUN"); path != "" {
		file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
		if err != nil {
			t.Fatal(err)
		}
		defer file.Close()
		if _, err := fmt.Fprintf(file, "%s: %s\n", t.Name(), reason); err != nil {
			t.Fatal(err)
		}
	}
	t.Skip(reason)
}

// NeedProgram skips the test if a program is not installed.
func NeedProgram(t *testing.T, name, debianPackage string) {
	t.Helper()
	if _, err := exec.LookPath(name); err != nil {
		skipOrFail(t, fmt.Sprintf("%s (Debian package %s)", name, debianPackage))
	}
}

// NeedJava skips the test if Java or Maven is not installed. Otherwise it downloads the given releases of RocketMQ.
func NeedJava(t *testing.T, versions ...rocketmq.Version) {
	t.Helper()
	if programs := rocketmq.Missing(); programs != "" {
		skipOrFail(t, programs)
	}
	for _, v := range versions {
		download(t, func(ctx context.Context) (string, error) { return rocketmq.Artifacts(ctx, v) })
	}
}

// NeedJava11 returns [rocketmq.Java11]. It skips the test without micromamba, which Debian does not have.
func NeedJava11(t *testing.T) (dir string) {
	t.Helper()
	dir, err := rocketmq.Java11(Context(t, downloadTimeout))
	if errors.Is(err, exec.ErrNotFound) {
		skip(t, "not installed: micromamba, which installs Java 11 from conda-forge")
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// NeedProxy skips the test if Java or Maven is not installed. Otherwise it downloads the RocketMQ proxy and the broker
// container.
func NeedProxy(t *testing.T) {
	t.Helper()
	NeedJava(t, rocketmq.Default)
	download(t, rocketmq.FurtherArtifacts)
}

// NeedGRPCClient is like [NeedProxy], and also downloads the gRPC client for Java.
func NeedGRPCClient(t *testing.T) {
	t.Helper()
	NeedProxy(t)
	download(t, rocketmq.GRPCArtifacts)
}

// NeedNode skips the test if Node or npm is not installed. Otherwise it downloads the RocketMQ client for Node.
func NeedNode(t *testing.T) {
	t.Helper()
	if programs := rocketmq.MissingForNode(); programs != "" {
		skipOrFail(t, programs)
	}
	download(t, rocketmq.AliONS)
}

func download(t *testing.T, fetch func(context.Context) (dir string, err error)) {
	t.Helper()
	if _, err := fetch(Context(t, downloadTimeout)); err != nil {
		t.Fatal(err)
	}
}

// NeedFault checks the error of a function that causes a fault. It skips the test if the error is [ErrUnable], and
// fails it for any other error. As root with NAMESRV_SYSTEMTEST=1, it never skips the test, because root can cause
// every fault.
func NeedFault(t *testing.T, err error) {
	t.Helper()
	switch {
	case err == nil:
	case errors.Is(err, ErrUnable) && (os.Geteuid() != 0 || os.Getenv("NAMESRV_SYSTEMTEST") != "1"):
		skip(t, err.Error())
	default:
		t.Fatal(err)
	}
}

// NeedLinux skips the test on other operating systems. The argument says what only Linux can do.
func NeedLinux(t *testing.T, what string) {
	t.Helper()
	if runtime.GOOS != "linux" {
		skipOrFail(t, "Linux, for "+what)
	}
}

// needRoot skips the test if the user is not root.
func needRoot(t *testing.T, what string) {
	t.Helper()
	if os.Geteuid() != 0 {
		NeedFault(t, fmt.Errorf("%w: %s needs root", ErrUnable, what))
	}
}
