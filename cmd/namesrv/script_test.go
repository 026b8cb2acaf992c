package main

import (
	"context"
	"errors"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/testutil/rocketmq"
)

// scriptLimit is how long a script waits for a server to become ready. The limit is high, because the machine that runs
// the tests can be busy.
const scriptLimit = 30 * time.Second

// TestScripts runs the scripts in testdata/script. They can use these commands in addition to those of testscript:
//
//	ports NAME...                    stores a free loopback address in each of these environment variables
//	ready                            waits until the server of $NAMESRV_ADMIN is ready
//	answering ADDR                   waits until the HTTP API at this address answers, even if the server is not ready
//	leaderless                       waits until the server of $NAMESRV_ADMIN knows no leader
//	eventually PATTERN PROGRAM ARG…  repeats a program until its standard output matches
//	exits CODE PROGRAM ARG...        runs a program that must fail with this code
//	broker ADDR NAME TOPIC TOPIC...  registers a broker and keeps its connection until the script ends
//	ask ADDR TOPIC                   asks for the route of a topic like a client
//	putkv ADDR NAMESPACE KEY VALUE   stores a KV entry like mqadmin
//	saysonce WORD...                 checks that standard error is a single line that contains all these words
func TestScripts(t *testing.T) {
	t.Parallel()
	testscript.Run(t, testscript.Params{
		Dir: "testdata/script",
		Cmds: map[string]func(ts *testscript.TestScript, neg bool, args []string){
			"eventually": scriptEventually,
			"putkv":      scriptPutKV,
			"ports":      scriptPorts, "ready": scriptReady, "answering": scriptResponding, "leaderless": scriptLeaderless, "exits": scriptExits, "broker": scriptBroker, "ask": scriptQuery, "saysonce": scriptSaysOnce,
		},
		RequireExplicitExec: true,
		RequireUniqueNames:  true,
	})
}

func scriptPorts(ts *testscript.TestScript, _ bool, names []string) {
	for _, name := range names {
		addr, err := rocketmq.FreeAddr()
		ts.Check(err)
		ts.Setenv(name, addr)
	}
}

func scriptPutKV(ts *testscript.TestScript, _ bool, args []string) {
	ctx, cancel := context.WithTimeout(context.Background(), scriptLimit)
	defer cancel()
	ts.Check(rocketmq.ErrorOf(rocketmq.Query(ctx, args[0], rocketmq.PutKV(args[1], args[2], args[3]))))
}

func scriptReady(ts *testscript.TestScript, _ bool, _ []string) {
	end := time.Now().Add(scriptLimit)
	err := ts.Exec("namesrv", "healthcheck")
	for err != nil && time.Now().Before(end) {
		err = ts.Exec("namesrv", "healthcheck") // no pause between the attempts, because starting a process takes long enough
	}
	ts.Check(err)
}

func scriptResponding(ts *testscript.TestScript, _ bool, args []string) {
	end := time.Now().Add(scriptLimit)
	err := ts.Exec("namesrv", "cluster", "status", "--admin", args[0])
	for err != nil && time.Now().Before(end) {
		err = ts.Exec("namesrv", "cluster", "status", "--admin", args[0])
	}
	ts.Check(err)
}

func scriptLeaderless(ts *testscript.TestScript, _ bool, _ []string) {
	end := time.Now().Add(scriptLimit)
	for {
		ts.Check(ts.Exec("namesrv", "cluster", "status")) // no pause between the attempts, because starting a process takes long enough
		if strings.Contains(ts.ReadFile("stdout"), "leader         none") {
			return
		}
		if time.Now().After(end) {
			ts.Fatalf("it still knows a leader")
		}
	}
}

func scriptExits(ts *testscript.TestScript, _ bool, args []string) {
	want, err := strconv.Atoi(args[0])
	ts.Check(err)
	var exit *exec.ExitError
	err = ts.Exec(args[1], args[2:]...)
	switch {
	case err == nil:
		ts.Fatalf("exit code 0, want %d", want)
	case !errors.As(err, &exit):
		ts.Check(err)
	case exit.ExitCode() != want:
		ts.Fatalf("exit code %d, want %d", exit.ExitCode(), want)
	}
}

func scriptBroker(ts *testscript.TestScript, _ bool, args []string) {
	ctx, cancel := context.WithTimeout(context.Background(), scriptLimit)
	defer cancel()
	conn, err := rocketmq.Dial(ctx, args[0])
	ts.Check(err)
	ts.Defer(conn.Close)
	response, err := conn.Call(ctx, rocketmq.Registration{Cluster: "DefaultCluster", Broker: args[1], Addr: "239.1.1.1:10911", Topics: args[2:]}.Frame())
	ts.Check(err)
	if response.Code != rocketmq.Success {
		ts.Fatalf("the registration was answered with %d %s", response.Code, response.Remark)
	}
}

func scriptQuery(ts *testscript.TestScript, _ bool, args []string) {
	ctx, cancel := context.WithTimeout(context.Background(), scriptLimit)
	defer cancel()
	conn, err := rocketmq.Dial(ctx, args[0])
	ts.Check(err)
	ts.Defer(conn.Close)
	_, err = conn.Call(ctx, rocketmq.RouteOf(args[1]))
	ts.Check(err)
}

func scriptSaysOnce(ts *testscript.TestScript, _ bool, words []string) {
	result{code: cliutil.ExitFailed, stderr: ts.ReadFile("stderr")}.oneLine(scriptT{ts}, cliutil.ExitFailed, words...)
}

// scriptT lets test scripts call result.oneLine. If oneLine reports an error, the running script fails.
type scriptT struct{ ts *testscript.TestScript }

func (s scriptT) Helper()                           {}
func (s scriptT) Errorf(format string, args ...any) { s.ts.Fatalf(format, args...) }

func scriptEventually(ts *testscript.TestScript, _ bool, args []string) {
	pattern := regexp.MustCompile(args[0])
	for end := time.Now().Add(scriptLimit); time.Now().Before(end); {
		_ = ts.Exec(args[1], args[2:]...) // only the output matters
		if pattern.MatchString(ts.ReadFile("stdout")) {
			return
		}
	}
	ts.Fatalf("no output matches %q", pattern)
}
