package main

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/urfave/cli/v2"

	"namesrv/admin/api"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/fsm"
	"namesrv/internal/toolkit/scaling"
)

var (
	jsonHeading = regexp.MustCompile(`^## (.+)$`)
	jsonField   = regexp.MustCompile("^\\| `([a-z_.]+(?:`, `[a-z_.]+)*)` \\|")
)

// documentedFields returns the JSON fields that docs/commands/json.md describes, by command. Commands with the
// same fields share a heading.
func documentedFields(t *testing.T) map[string][]string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(pagesDir, "json.md"))
	if err != nil {
		t.Fatal(err)
	}
	fields := make(map[string][]string)
	var commands []string
	for line := range strings.Lines(string(text)) {
		if heading := jsonHeading.FindStringSubmatch(strings.TrimSpace(line)); heading != nil {
			commands = strings.Split(heading[1], ", ")
		}
		var names []string
		if field := jsonField.FindStringSubmatch(line); field != nil {
			names = strings.Split(field[1], "`, `")
		}
		for _, command := range commands {
			fields[command] = append(fields[command], names...) // also records a command without fields
		}
	}
	return fields
}

// fieldsOf collects the names of all fields in a JSON value, including nested objects and lists.
func fieldsOf(value any, prefix string, into map[string]bool) {
	switch v := value.(type) {
	case []any:
		for _, element := range v {
			fieldsOf(element, prefix, into)
		}
	case map[string]any:
		for name, member := range v {
			fieldsOf(member, strings.TrimPrefix(prefix+"."+name, "."), into)
		}
	default:
		into[prefix] = true
	}
}

// outputs contains the arguments with which the tests run each command that accepts -o.
var outputs = map[string]string{
	"cluster members":   "",
	"cluster status":    "",
	"cluster join":      "n4 ns4:9875 --replica",
	"cluster remove":    "n2",
	"cluster promote":   "n2",
	"cluster demote":    "n2",
	"cluster transfer":  "n2",
	"cluster health":    "",
	"cluster secret":    "new.secret",
	"kv get":            "NS k",
	"kv put":            "NS k v",
	"kv delete":         "NS a",
	"kv list":           "NS",
	"kv import":         "kv.json",
	"kv export":         "new.json",
	"topic list":        "",
	"topic route":       "%RETRY%g/中",
	"topic delete":      "T",
	"broker list":       "",
	"broker add":        "b --like a",
	"broker retire":     "b",
	"broker drain":      "b",
	"broker forget":     "b",
	"broker undrain":    "b",
	"broker wipe-write": "b",
	"broker add-write":  "b",
	"broker evict":      "h:1",
	"access suggest":    "",
	"access apply":      "policy.yaml",
	"access show":       "",
	"access test":       "policy.yaml",
	"access off":        "",
	"access key":        "ops",
	"view list":         "",
	"view set":          "outside a:1 b:2",
	"view remove":       "outside a:1",
	"client check":      "-n 127.0.0.1:1",
	"client list":       "",
	"controller list":   "",
	"controller show":   "b",
	"controller elect":  "b 1",
	"controller clean":  "b 1",
	"config get":        "",
	"config set":        "orderMessageEnable=true",
	"snapshot save":     "new.save",
	"snapshot inspect":  "old.save",
	"snapshot restore":  "old.save",
	"recover":           "--data-dir member --skip 1",
	"tls ca":            "--dir .",
	"tls cert":          "ns1 --dir with-ca",
	"status":            "",
	"version":           "",
	"debug":             "--duration 0s",
	"doctor":            "",
	"events":            "",
	"topic restore":     "b",
	"topic undelete":    "T",
	"topic explain":     "T",
	"broker explain":    "b",

	"cluster import-secret": "old.secret --peer-secret-file imported.secret",
	"access import-keys":    "old.keys --access-keys-file imported.keys",
}

// sampleOutputs stand in for the commands that need real brokers, which test/system/scaling has.
var sampleOutputs = map[string]any{
	"broker add": scaling.Addition{
		Skipped: []string{}, Ordered: []string{}, Broadcasting: []string{}, Warnings: []string{},
		Settings: []scaling.SettingDifference{},
	},
	"broker retire": scaling.Retirement{Left: []scaling.Leftover{{}}, Abandoned: []scaling.Leftover{{}},
		OldRoutes: []string{""}, Unchecked: []string{""}},
}

func jsonOutputOf(t *testing.T, command string) result {
	t.Helper()
	sample, needsBrokers := sampleOutputs[command]
	if !needsBrokers {
		return runProgram(t, append(strings.Fields(command+" "+outputs[command]), "-o", "json")...)
	}
	text, err := json.MarshalIndent(sample, "", "  ")
	if err != nil {
		t.Fatal(err)
	}
	return result{stdout: string(text)}
}

// prepareOutputs starts a fake peer and creates the files that the commands in outputs need.
func prepareOutputs(t *testing.T) *fakePeer {
	t.Helper()
	t.Chdir(t.TempDir())
	p := servePeer(t, "")
	p.uuid, p.snapshot, p.leader = "u-1", tablesOf(t), "n1"
	p.findings = []api.Finding{{Title: "Broker b has no master", About: []api.Object{{Kind: "broker", Name: "b"}}}}
	p.events = []api.Event{{Detail: "1 → 2", Broker: "b", BrokerCluster: "C", Address: "h:1", Topics: []string{"T"}, MoreTopics: 1, Namespace: "NS", Key: "k", Setting: "s",
		Member: "n1", Client: "h:2", Program: "JAVA 5.5.0", Peer: "n1"}}
	p.findings[0].Omitted, p.hasMoreEvents, p.formerBrokers = 1, true, []string{"b"}
	p.wait = waitingGroup.Wait
	member := openMember(t, "member")
	if err := member.Close(); err != nil {
		t.Fatal(err)
	}
	err := os.WriteFile("kv.json", []byte(`{"configTable":{"NS":{"k":"v"}}}`), 0o600)
	if err == nil {
		err = os.WriteFile("policy.yaml", []byte(fakePolicy), 0o600)
	}
	if err == nil {
		err = os.Mkdir("with-ca", 0o700)
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, args := range []string{
		"tls ca --dir with-ca", "snapshot save old.save", "cluster secret old.secret",
		"access key ops --access-keys-file old.keys",
	} {
		if got := runProgram(t, strings.Fields(args)...); got.code != cliutil.ExitDone {
			t.Fatalf("%s: %+v", args, got)
		}
	}
	p.snapshot = tablesOf(t, fsm.PutKV("NS", "newer", "v"))
	return p
}

func TestEveryOutputInJSONIsDocumented(t *testing.T) {
	documented := documentedFields(t)
	prepareOutputs(t)
	var commands []string
	everyCommand(func(command *cli.Command, path []string) {
		if flag, _ := cliutil.FlagOf(command, "-o"); flag != nil {
			commands = append(commands, strings.Join(path, " "))
		}
	})
	slices.Sort(commands)
	if diff := cmp.Diff(commands, slices.Sorted(maps.Keys(documented))); diff != "" {
		t.Errorf("commands with -o, and those of json.md (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff(commands, slices.Sorted(maps.Keys(outputs))); diff != "" {
		t.Errorf("commands with -o, and those of this test (-want +got):\n%s", diff)
	}
	for _, command := range commands {
		t.Run(command, func(t *testing.T) {
			got := jsonOutputOf(t, command)
			showsProblems := command == "cluster health" || command == "doctor" || command == "client check"
			if !showsProblems && (got.code != cliutil.ExitDone || got.stderr != "") {
				t.Fatalf("%+v", got)
			}
			want := slices.Sorted(slices.Values(documented[command]))
			found := make(map[string]bool)
			fieldsOf(decoded(t, got.stdout), "", found)
			if strings.Contains(strings.Replace(got.stdout, `"alone": null`, "", 1), "null") {
				t.Errorf("a null: %s", got.stdout)
			}
			if len(want) == 0 || command == "status" { // the output of status consists of the outputs of other commands
				return // a value without fields, such as a number
			}
			for _, field := range want {
				if strings.Contains(got.stdout, `"`+field+`": []`) || strings.Contains(got.stdout, `"`+field+`": {}`) {
					found[field] = true // the field exists, but its list is empty in this test
				}
			}
			if diff := cmp.Diff(want, slices.Sorted(maps.Keys(found))); diff != "" {
				t.Errorf("fields, json.md against the answer (-want +got):\n%s", diff)
			}
		})
	}
}

func TestFailuresPrintNoJSON(t *testing.T) {
	p := prepareOutputs(t)
	p.err = api.ErrNoLeader
	for command, args := range outputs {
		needsNoLeader := slices.Contains([]string{"cluster status", "cluster health", "debug", "client check"}, command)
		if worksOffline(command) || needsNoLeader {
			continue
		}
		t.Run(command, func(t *testing.T) {
			got := runProgram(t, append(strings.Fields(command+" "+args), "-o", "json")...)
			got.oneLine(t, cliutil.ExitNoLeader, "no leader")
		})
	}
}

// worksOffline reports whether a command works without a server.
func worksOffline(command string) bool {
	return strings.HasPrefix(command, "tls ") || slices.Contains([]string{
		"recover", "version", "snapshot inspect", "cluster secret", "cluster import-secret", "access key", "access import-keys",
	}, command)
}
