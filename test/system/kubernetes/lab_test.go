//go:build long

package kubernetes

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const (
	limit    = 5 * time.Minute // time limit for one step on a busy machine
	nodeHost = "10.200.0.11"   // address of the first node, for node ports
)

// lab is a running Kubernetes cluster with three nodes.
type lab struct {
	t       *testing.T
	command []string // k8s.sh with its environment
	shared  string   // folder that the test and its pods can write, under the same path
}

// startLab starts Kubernetes, with the images namesrv:latest and programs:1.
func startLab(t *testing.T) *lab {
	t.Helper()
	harness.NeedLinux(t, "Kubernetes")
	if os.Geteuid() != 0 {
		harness.NeedFault(t, fmt.Errorf("%w: Kubernetes needs root", harness.ErrUnable))
	}
	for _, name := range []string{"containerd", "kubectl", "helm", "kubelet", "etcd", "coredns"} {
		if _, err := exec.LookPath(name); err != nil {
			harness.NeedFault(t, fmt.Errorf("%w: %s is not in PATH; test/shell/kubernetes-test installs it", harness.ErrUnable, name))
		}
	}
	harness.NeedJava(t, rocketmq.Default)
	binary := harness.Binary(t)
	script, err := filepath.Abs("../../lab/k8s.sh")
	if err != nil {
		t.Fatal(err)
	}
	l := &lab{t: t, command: []string{"env", "LAB=" + t.TempDir(), script}, shared: t.TempDir()}
	t.Cleanup(func() { l.must("down") })
	l.must("up")
	t.Cleanup(l.logIfFailed)
	l.must("load", "namesrv:latest", binary)

	// No registry is reachable. This image has only links into /usr, where pods mount the programs of this machine.
	image := t.TempDir()
	for _, name := range []string{"bin", "lib", "lib64"} {
		if err := os.Symlink("usr/"+name, filepath.Join(image, name)); err != nil {
			t.Fatal(err)
		}
	}
	l.must("image", "programs:1", image, `{"Env": ["PATH=/usr/bin"], "Entrypoint": ["sleep", "inf"]}`)
	return l
}

// outside returns a command line that runs its arguments outside the nodes. Without setpriv, the program would survive
// when the test kills k8s.sh.
func (l *lab) outside(args ...string) []string {
	return slices.Concat(l.command, []string{"run", "setpriv", "--pdeathsig", "KILL"}, args)
}

// try runs k8s.sh and returns its output. It also works during the cleanup of the test.
func (l *lab) try(args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	line := slices.Concat(l.command, args)
	cmd := exec.CommandContext(ctx, line[0], line[1:]...)
	cmd.WaitDelay = time.Second // after a timeout, children of the script can keep the output open
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (l *lab) must(args ...string) string {
	l.t.Helper()
	out, err := l.try(args...)
	if err != nil {
		l.t.Fatalf("k8s.sh %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return out
}

// run runs a command outside the nodes. Its words are separated by spaces.
func (l *lab) run(format string, args ...any) string {
	l.t.Helper()
	return l.must(strings.Fields("run " + fmt.Sprintf(format, args...))...)
}

func (l *lab) create(manifest string) {
	l.t.Helper()
	l.run("kubectl create -f %s", harness.WriteFile(l.t, "manifest.yaml", "---\n"+manifest))
}

// folder returns a new folder that pods can write.
func (l *lab) folder() string {
	l.t.Helper()
	dir, err := os.MkdirTemp(l.shared, "")
	if err != nil {
		l.t.Fatal(err)
	}
	return dir
}

// startPod starts a pod with the label app=NAME that can run Java, RocketMQ and the test program. It returns the
// command that runs its further arguments in this pod.
func (l *lab) startPod(name string) []string {
	l.t.Helper()
	jars, err := rocketmq.Artifacts(l.t.Context(), rocketmq.Default)
	if err != nil {
		l.t.Fatal(err)
	}
	self, err := os.Executable()
	if err != nil {
		l.t.Fatal(err)
	}
	javaSettings, _ := filepath.Glob("/etc/java*") // fails only for a wrong pattern
	var mounts, volumes string
	for i, path := range append(javaSettings, "/usr", "/etc/alternatives", jars, self, l.shared) {
		mounts += fmt.Sprintf("{name: v%d, mountPath: %q, readOnly: %t}, ", i, path, path != l.shared)
		volumes += fmt.Sprintf("{name: v%d, hostPath: {path: %q}}, ", i, path)
	}
	l.create(fmt.Sprintf(`{apiVersion: v1, kind: Pod, metadata: {name: %s, labels: {app: %[1]s}}, spec: {terminationGracePeriodSeconds: 1,
 containers: [{name: main, image: "programs:1", volumeMounts: [%s]}], volumes: [%s]}}`, name, mounts, volumes))
	l.run("kubectl wait --for condition=Ready --timeout %v pod/%s", limit, name)
	return l.outside("kubectl", "exec", name, "--")
}

func (l *lab) logIfFailed() {
	if !l.t.Failed() {
		return
	}
	for _, args := range []string{"get pods,endpointslices -o wide", "logs -l app.kubernetes.io/name=namesrv --prefix --tail 40"} {
		out, _ := l.try(strings.Fields("run kubectl " + args)...) // the output contains the error
		l.t.Logf("kubectl %s\n%s", args, out)
	}
}
