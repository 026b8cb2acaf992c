package rocketmq

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"namesrv/internal/testutil/process"
)

const (
	bootTimeout = 5 * time.Minute  // time limit for the start of a RocketMQ server on a busy machine
	stopGrace   = 15 * time.Second // time limit for the stop of a server; before it exits, a broker writes its messages to disk and unregisters
)

// logback is a minimal configuration for the Java library Logback. Programs of RocketMQ 4.9.x do not start without one.
const logback = `<configuration><appender name="A" class="ch.qos.logback.core.FileAppender"><file>%s</file>` +
	`<encoder><pattern>%%d %%p %%c{1} - %%m%%n</pattern></encoder></appender>` +
	`<root level="INFO"><appender-ref ref="A"/></root></configuration>`

// openOptions is a list of JVM options that let a broker use internal packages of Java. Java 17 forbids this by
// default.
var openOptions = []string{
	"--add-exports", "java.base/jdk.internal.ref=ALL-UNNAMED",
	"--add-exports", "java.base/sun.nio.ch=ALL-UNNAMED",
	"--add-opens", "java.base/java.nio=ALL-UNNAMED",
	"--add-opens", "java.base/java.lang=ALL-UNNAMED",
}

// program describes a Java program of a RocketMQ release.
type program struct {
	version Version
	name    string   // short name of the program for log files and errors
	class   string   // main class, or path of a source file that java compiles first
	jvm     []string // JVM options
	args    []string // arguments of the program
	env     []string // further environment variables as NAME=VALUE
	dir     string   // folder for configuration, logs and data
	quiet   bool     // whether to log only warnings; the default logging of 5.x makes the start slower
	ready   string   // text that a server prints when it is ready; "" means "boot success", which brokers and name servers print
	javaDir string   // directory of the java command; "" means that it is found through PATH
	netns   string   // path of the Linux network namespace in which the program runs; "" means that of the caller
	through []string // command that runs its further arguments elsewhere, such as "kubectl exec POD --"; nil means none

	jars func(context.Context) (string, error) // returns the folder with the jar files; nil means Artifacts of the version
}

// start writes the logging configuration of a Java program and starts the program.
func (p program) start(ctx context.Context) (*process.Process, error) {
	classpath, err := p.classpath(ctx)
	if err != nil {
		return nil, err
	}
	if err := p.writeLogback(); err != nil {
		return nil, err
	}
	args := append([]string{"-Duser.home=" + p.dir, "-Djava.io.tmpdir=" + p.dir, "-cp", classpath}, p.jvm...)
	args = append(append(args, p.class), p.args...)
	path := filepath.Join(p.javaDir, "java")
	if p.netns != "" {
		path, args = "nsenter", append([]string{"--net=" + p.netns, path}, args...)
	}
	env := append([]string{"ROCKETMQ_HOME=" + p.dir}, p.env...)
	if p.through != nil {
		path, args = p.through[0], slices.Concat(p.through[1:], []string{"env"}, env, []string{path}, args)
	}
	return process.Start(process.Config{
		Path: path,
		Args: args,
		Env:  env,
		Hide: []string{"NAMESRV_ADDR"}, // a broker ignores its address server if this environment variable exists, even if it is empty
		Dir:  p.dir,
		Log:  filepath.Join(p.dir, p.name+".out"),
	})
}

func (p program) classpath(ctx context.Context) (string, error) {
	jars, err := Artifacts(ctx, p.version)
	if p.jars != nil {
		jars, err = p.jars(ctx)
	}
	if err != nil {
		return "", err
	}
	path := filepath.Join(jars, "*")
	if p.quiet {
		path = p.conf() + string(filepath.ListSeparator) + path
	}
	return path, nil
}

// conf returns the folder with the logging configuration of a Java program.
func (p program) conf() string { return filepath.Join(p.dir, "conf") }

// startService starts a RocketMQ server and waits until it prints that it is ready.
func (p program) startService(ctx context.Context) (*process.Process, error) {
	proc, err := p.start(ctx)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, bootTimeout)
	defer cancel()
	if _, err := proc.WaitLine(ctx, cmp.Or(p.ready, "boot success")); err != nil {
		proc.Kill()
		// A broker lists the network interfaces at its start, and fails like this if another test deletes one meanwhile.
		if strings.Contains(proc.Stderr(), `because "localHost" is null`) && ctx.Err() == nil {
			return p.startService(ctx)
		}
		// Java names the cause above a long stack trace, and err contains only the last line.
		return nil, fmt.Errorf("start %s %s: %w\n%s", p.name, p.version, err, tail(proc.Stderr(), 60))
	}
	return proc, nil
}

func (p program) writeLogback() error {
	conf := p.conf()
	if err := os.MkdirAll(conf, 0o755); err != nil {
		return err
	}
	if p.quiet {
		text := strings.Replace(fmt.Sprintf(logback, filepath.Join(p.dir, p.name+".log")), "INFO", "WARN", 1)
		if err := os.WriteFile(filepath.Join(conf, "rmq.logback.xml"), []byte(text), 0o644); err != nil {
			return err
		}
	}
	for _, part := range []string{"broker", "namesrv", "tools"} {
		text := fmt.Sprintf(logback, filepath.Join(p.dir, part+".log"))
		if err := os.WriteFile(filepath.Join(conf, "logback_"+part+".xml"), []byte(text), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// writeProperties writes a Java property file and returns its path. It does not escape special characters, because the
// values contain none.
func (p program) writeProperties(lines ...string) (string, error) {
	if err := os.MkdirAll(p.dir, 0o755); err != nil {
		return "", err
	}
	path := filepath.Join(p.dir, p.name+".properties")
	return path, os.WriteFile(path, []byte(strings.Join(lines, "\n")+"\n"), 0o644)
}

// run runs a Java program until it exits, and returns its output. An exit code other than 0 is an error.
func (p program) run(ctx context.Context) (string, error) {
	proc, err := p.start(ctx)
	if err != nil {
		return "", err
	}
	return await(ctx, proc, p.name)
}

// await waits until a program exits, and returns its output. It kills the program if ctx ends first.
func await(ctx context.Context, proc *process.Process, name string) (string, error) {
	defer proc.Kill()
	code, err := proc.ExitCode(ctx)
	out := proc.Stdout() + proc.Stderr()
	if err != nil {
		return out, fmt.Errorf("%s: %w", name, err)
	}
	if code != 0 {
		return out, fmt.Errorf("%s: exit code %d: %s", name, code, tail(out, 3))
	}
	return out, nil
}
