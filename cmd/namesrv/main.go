package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"
	_ "time/tzdata" // the container image has no zone files, so TZ would have no effect

	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/util/console"
)

func main() {
	ctx, stop := context.WithCancel(context.Background())
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	go watchSignals(signals, stopTimeout(os.Args), stop, func() {
		stderr := console.NewQueue(os.Stderr) // the process must also end if nobody reads this line
		fmt.Fprintln(stderr, "namesrv: interrupted")
		stderr.Flush(time.Now().Add(time.Second))
		os.Exit(cliutil.ExitFailed)
	})
	os.Exit(run(ctx, os.Args, os.Stdin, os.Stdout, os.Stderr))
}

// interruptTimeout is how long a command continues at most after Ctrl+C, for example to print its result. Without a
// limit, a command that waits for a file or a terminal would never end, because canceling its context does not end the
// waiting.
const interruptTimeout = 200 * time.Millisecond

// stopTimeout returns how long the program can continue after the first signal, such as Ctrl+C, before it is killed.
// The result 0 means that there is no limit. Servers have no limit, because they need time to transfer leadership and
// to answer requests in progress.
func stopTimeout(args []string) time.Duration {
	if command, _, _, _ := cliutil.Find(newApp(nil, nil, nil).Commands, args); command != nil && command.Name == cliutil.ServerName {
		return 0
	}
	return interruptTimeout
}

// watchSignals calls stop at the first signal. It calls kill at the second signal, or if the
// process still runs after the timeout. A timeout of 0 means no limit.
func watchSignals(signals <-chan os.Signal, timeout time.Duration, stop, kill func()) {
	<-signals
	stop()
	var expired <-chan time.Time
	if timeout > 0 {
		expired = time.After(timeout)
	}
	select {
	case <-signals:
	case <-expired:
	}
	kill()
}

// run executes a command line and returns the exit code. args[0] is the name of the program.
func run(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	cliutil.TrimEnvironment()
	app := newApp(stdin, stdout, stderr)
	err := app.RunContext(ctx, cliutil.Arrange(app.Commands, args))
	if err != nil && runsInImage() {
		command, _, _, _ := cliutil.Find(app.Commands, args)
		err = adviseOnHostFiles(command, err)
	}
	return cliutil.ReportError(stderr, err)
}
