package main

import (
	"context"
	"fmt"
	"os/exec"
	"regexp"
	"strings"
)

var (
	helpSection = regexp.MustCompile(`^([A-Z ]+):$`)
	helpEntry   = regexp.MustCompile(`^   (\S.*?)(?:  |$)`)
	flagName    = regexp.MustCompile(`(?:^|, )(--?[A-Za-z][\w-]*)`)
	variable    = regexp.MustCompile(`\$(NAMESRV_\w+)`)
	helpTopic   = regexp.MustCompile(`^namesrv h(elp)? `) // with --help, it ignores further names
	exitCode    = regexp.MustCompile(`^ +(\d)  \S`)
)

// addCommands adds the commands, flags, variables and exit codes. Releases up to 21dde2af cannot list hidden ones.
func (s items) addCommands(ctx context.Context, binary string) error {
	if list, err := exec.CommandContext(ctx, binary, "__inventory").Output(); err == nil {
		for line := range strings.Lines(string(list)) {
			s.add(strings.TrimSpace(line))
			if command, ok := strings.CutPrefix(strings.TrimSpace(line), "command "); ok {
				if err := s.addHelp(ctx, binary, command); err != nil {
					return err
				}
			}
		}
	}
	return s.addHelp(ctx, binary, "namesrv")
}

// addHelp adds what the help texts of a command and of its subcommands show.
func (s items) addHelp(ctx context.Context, binary, command string) error {
	text, err := exec.CommandContext(ctx, binary, append(strings.Fields(command)[1:], "--help")...).Output()
	if err != nil {
		return fmt.Errorf("%s --help: %w", command, err)
	}
	section := ""
	for _, line := range strings.Split(string(text), "\n") {
		entry := helpEntry.FindStringSubmatch(line)
		switch {
		case helpSection.MatchString(line):
			section = line
		case command == "namesrv" && exitCode.MatchString(line):
			s.add("exit-code", exitCode.FindStringSubmatch(line)[1])
		case entry != nil && section == "COMMANDS:" && !helpTopic.MatchString(command):
			names := strings.Split(entry[1], ", ")
			for _, name := range names {
				s.add("command", command, name)
			}
			if err := s.addHelp(ctx, binary, command+" "+names[0]); err != nil {
				return err
			}
		case strings.HasSuffix(section, "OPTIONS:"):
			if entry != nil { // otherwise, the line continues the description of a flag
				for _, m := range flagName.FindAllStringSubmatch(entry[1], -1) {
					s.add("flag", command, m[1])
				}
			}
			for _, m := range variable.FindAllStringSubmatch(line, -1) {
				s.add("variable", command, m[1])
			}
		}
	}
	return nil
}
