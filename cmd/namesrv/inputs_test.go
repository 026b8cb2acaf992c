package main

import (
	"encoding/binary"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/access"
	"namesrv/internal/kvfile"
	"namesrv/internal/settings"
	"namesrv/internal/testutil/platform"
	_ "namesrv/internal/testutil/seed" // makes the property tests repeatable
	"namesrv/internal/util/input"
	"namesrv/internal/util/properties"
	"namesrv/server"
)

const byteOrderMark = "\ufeff"

func asUTF16(text string) string {
	var raw []byte
	for _, unit := range utf16.Encode([]rune(byteOrderMark + text)) {
		raw = binary.LittleEndian.AppendUint16(raw, unit)
	}
	return string(raw)
}

func withCRLF(text string) string { return strings.ReplaceAll(text, "\n", "\r\n") }

// TestSettingsFilesAsPeopleSaveThem promises that each file gives the settings of the clean one, and passes --check.
func TestSettingsFilesAsPeopleSaveThem(t *testing.T) {
	const clean = "waitSecondsForService=20\norderMessageEnable=true\n"
	tests := []struct{ name, text, warning, also string }{
		{"clean", clean, "", "serverWorkerThreads=8"},
		{"XML licence", "<!--\n  You may use this file (the \"File\"); see http://example.com/\n  -->\n\n" + clean, "line 1: this is not a setting", ""},
		{"jRaft", clean + "controllerType = jRaft\njRaftGroupId = masters\njRaftServerId = ns1:9880\njRaftInitConf = ns1:9880,ns2:9880\njRaftControllerRPCAddr = ns1:9770\n", "", ""},
		{"namesrvAddr", clean + "namesrvAddr=ns1:9876;ns2:9876\n", `line 3: unknown setting "namesrvAddr"`, ""},
		{"keys of a broker", clean + "brokerClusterName=c\nbrokerName=b\nbrokerId=0\ndeleteWhen=04\nbrokerRole=ASYNC_MASTER\nflushDiskType=ASYNC_FLUSH\n", "brokerRole", ""},
		{"invented key", clean + "brokerChannelExpiredTime=120000\n", "brokerChannelExpiredTime", ""},
		{"printed key", clean + "isScanAvailableNameSrv=true\n", "", ""},
		{"byte order mark", byteOrderMark + withCRLF("# name server\n"+clean), "", ""},
		{"byte order mark before a key", byteOrderMark + clean, "", ""},
		{"UTF-16", asUTF16(withCRLF(clean)), "", ""},
		{"comment in GBK", "# \xb6\xa9\xb5\xa5\n" + clean, "", ""},
		{"space after a number", strings.Replace(clean, "20", "20 ", 1), "line 1: waitSecondsForService is read as 20", ""},
		{"space after true", strings.Replace(clean, "true", "true ", 1), "line 2: orderMessageEnable is read as true", ""},
		{"semicolon comment", "; name server\n" + clean, "", ""},
		{"empty value", clean + "serverWorkerThreads=\n", "", "serverWorkerThreads=8"},
		{"large queue", clean + "clientRequestThreadPoolQueueCapacity=2000000\n", "", ""},
		{"no idle limit", clean + "serverChannelMaxIdleTimeSeconds=0\n", "the server uses 3600", "serverChannelMaxIdleTimeSeconds=3600"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			file := writeFile(t, tt.text)
			if got := runProgram(t, "server", "--check", "-c", file); got.code != cliutil.ExitDone || !strings.Contains(got.stderr, tt.warning) || tt.warning == "" && got.stderr != "" {
				t.Errorf("--check: %+v", got)
			}
			printed := strings.Split(runProgram(t, "server", "-p", "-c", file).stdout, "\n")
			for line := range strings.FieldsSeq(clean + tt.also) {
				if !slices.Contains(printed, line) {
					t.Errorf("no %s in %q", line, printed)
				}
			}
		})
	}
}

func TestTyposInTheSettingsFile(t *testing.T) {
	typo := writeFile(t, "orderMessageEnabel=true\n")
	runProgram(t, "server", "--check", "-c", typo).oneLine(t, cliutil.ExitFailed, "line 1", `did you mean "orderMessageEnable"?`)
	if got := runProgram(t, "server", "-p", "-c", typo); got.code != cliutil.ExitDone || !strings.Contains(got.stderr, "orderMessageEnable") {
		t.Errorf("without --check: %+v", got)
	}
	runProgram(t, "server", "-p", "-c", writeFile(t, "changeFrom=10.0.0.0/8\n")).oneLine(t, cliutil.ExitFailed, `did you mean "changesFrom"?`)
}

func TestKVFilesAsPeopleSaveThem(t *testing.T) {
	platform.SetHome(t, t.TempDir()) // only a new cluster reads the file
	const clean = `{"configTable":{"APP":{"name":"订单","url":"http://h/,}"}}}`
	want := map[string]map[string]string{"APP": {"name": "订单", "url": "http://h/,}"}}
	for _, text := range []string{clean, byteOrderMark + clean, asUTF16(clean), "// from ns1\n" + clean + "/* end */", strings.Replace(clean, `"}}}`, `", /**/ },},}`, 1)} {
		if got, err := readKVFile(writeFile(t, text), nil); err != nil || !cmp.Equal(want, got.Tables) {
			t.Errorf("%q: %q, %v", text, got.Tables, err)
		}
	}
	gbk, empty := writeFile(t, strings.Replace(clean, "订单", "\xb6\xa9\xb5\xa5", 1)), writeFile(t, "")
	runProgram(t, "kv", "import", gbk).oneLine(t, cliutil.ExitFailed, gbk, "not valid UTF-8")
	runProgram(t, "server", "--check", "-c", writeFile(t, "kvConfigPath="+filepath.ToSlash(gbk))).
		oneLine(t, cliutil.ExitFailed, filepath.ToSlash(gbk), "not valid UTF-8")
	runProgram(t, "kv", "import", writeFile(t, strings.Replace(clean, "订单", `\ud83d\ude00\ud83d`, 1))).oneLine(t, cliutil.ExitFailed, "unpaired UTF-16 surrogate")
	runProgram(t, "kv", "import", empty).oneLine(t, cliutil.ExitFailed, "the file is empty")
	if got := runProgram(t, "server", "--check", "-c", writeFile(t, "kvConfigPath="+filepath.ToSlash(empty))); got.code != cliutil.ExitDone {
		t.Errorf("an empty file: %+v", got)
	}
}

func TestSecretsAsPeopleSaveThem(t *testing.T) {
	secret := strings.Repeat("0123456789abcdef", 4)
	for _, save := range []func(string) string{withCRLF, asUTF16, func(text string) string { return byteOrderMark + text }} {
		file := writeFile(t, save(secret+"\n"))
		servePeer(t, secret)
		if got := runProgram(t, "topic", "list", "--token-file", file); got.code != cliutil.ExitDone {
			t.Errorf("--token-file: %+v", got)
		}
		if got := runProgram(t, "server", "--check", "--peer-secret-file", file, "--admin-token-file", file); got.code != cliutil.ExitDone {
			t.Errorf("server: %+v", got)
		}
		keysFile := writeFile(t, save("old "+secret+"\n"))
		runProgram(t, "access", "key", "new", "--access-keys-file", keysFile)
		if keys, err := server.ReadKeys(keysFile); err != nil || keys["old"] != secret || keys["new"] == "" {
			t.Errorf("keys: %v, %v", keys, err)
		}
	}
}

func TestListsDurationsAndVariables(t *testing.T) {
	p := servePeer(t, "")
	t.Setenv("NAMESRV_LOG_JSON", "true\r")
	t.Setenv("NAMESRV_TIMEOUT", "1d\r")
	got := runProgram(t, "server", "-p", "--changes-from", "10.0.0.1", "--changes-from", "10.0.0.2; 10.0.0.3;", "--bootstrap-expect", "3",
		"--join", "a:9875;b:9875;c:9875;", "--peer-advertise", "a:9875", "--peer-network-trusted")
	for _, line := range []string{"changesFrom=10.0.0.1,10.0.0.2,10.0.0.3", "join=a:9875,b:9875,c:9875", "logJson=true"} {
		if !strings.Contains(got.stdout, "\n"+line+"\n") {
			t.Errorf("no %s in %+v", line, got)
		}
	}
	if got := runProgram(t, "events", "--since", "7d", "--admin", p.url+";"+p.url+"/;"); got.code != cliutil.ExitDone {
		t.Errorf("%+v", got)
	}
	runProgram(t, "server", "-p", "--changes-from", ";").oneLine(t, cliutil.ExitFailed, "at least one network")
	runProgram(t, "server", "--check", "--listen", ":1;:2").oneLine(t, cliutil.ExitFailed, "only the last unnamed address")
	policy := writeFile(t, "allow:\n- role: broker\n  from: 10.0.0.1; 10.0.0.2,\n  names: a, b\n")
	if got := runProgram(t, "access", "test", policy, "--role", "broker", "--from", "10.0.0.2", "--name", "b"); got.code != cliutil.ExitDone {
		t.Errorf("%+v", got)
	}
}

// TestWhatIsNoFile promises a refusal that names the cause, for each file that the program reads as text.
func TestWhatIsNoFile(t *testing.T) {
	platform.NeedUnix(t, "/dev/zero")
	platform.SetHome(t, t.TempDir()) // only a new cluster reads the policy
	large := writeFile(t, "")
	if err := os.Truncate(large, kvfile.MaxBytes+1); err != nil {
		t.Fatal(err)
	}
	for path, cause := range map[string]string{t.TempDir(): "directory", "/dev/zero": "limit", large: "limit"} {
		for _, command := range []string{"server --check -c", "server --check --admin-token-file", "server --check --access-keys-file",
			"server --check --access-policy-file", "server --check --peer-secret-file", "topic list --token-file", "access apply", "kv import"} {
			got := runProgram(t, append(strings.Fields(command), path)...)
			if got.code == cliutil.ExitDone || !strings.Contains(got.stderr, path) || !strings.Contains(got.stderr, cause) && !strings.Contains(got.stderr, "not a regular file") {
				t.Errorf("%s %s: %+v", command, path, got)
			}
		}
	}
}

func TestSettingsFromAPipe(t *testing.T) {
	platform.NeedUnix(t, "/dev/fd")
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	fmt.Fprintln(w, "listenPort=7000")
	w.Close()
	if got := runProgram(t, "server", "-p", "-c", fmt.Sprint("/dev/fd/", r.Fd())); !strings.Contains(got.stdout, "\nlistenPort=7000\n") {
		t.Errorf("%+v", got)
	}
}

// resave returns the lines as some editor would save them.
func resave(t *rapid.T, lines []string) (text string) {
	for _, line := range lines {
		text += line + rapid.StringMatching(`[ \t]{0,3}\n([ \t]{0,2}\n){0,2}`).Draw(t, "line end")
	}
	if rapid.Bool().Draw(t, "CRLF") {
		text = withCRLF(text)
	}
	return rapid.SampledFrom([]string{text, byteOrderMark + text, asUTF16(text)}).Draw(t, "encoding")
}

var drawWord = rapid.StringMatching(`[a-zäö订][a-z0-9订😀#=,/ ]{0,6}[a-z]`)

func drawSettings(t *rapid.T) (lines []string) {
	for _, k := range rapid.SliceOf(rapid.SampledFrom(settings.All())).Draw(t, "keys") {
		least, most := k.Range()
		value := map[settings.Kind]any{settings.Text: drawWord.Draw(t, "text"), settings.Bool: rapid.Bool().Draw(t, "bool")}[k.Kind]
		if value == nil {
			value = rapid.Int64Range(least, most).Draw(t, "number")
		}
		lines = append(lines, "# "+drawWord.Draw(t, "comment"), fmt.Sprint(k.Name, rapid.SampledFrom([]string{"=", " = ", ": "}).Draw(t, "separator"), value))
	}
	return lines
}

func drawPolicy(t *rapid.T) []string {
	lines := []string{"mode: report", "allow:"}
	for i, word := range rapid.SliceOfN(drawWord, 1, 4).Draw(t, "certificates") {
		lines = append(lines, "  - role: broker", "    certificate: "+word, "    from:", fmt.Sprintf("      - 10.%d.0.0/16", i))
	}
	return append(lines, "views:", "  outside:", "    addresses:", fmt.Sprintf(`      "*:1": h:%d`, rapid.IntRange(1, 65535).Draw(t, "port")))
}

func drawKV(t *rapid.T) []string {
	lines, values := []string{`{"configTable": {`, `"NS": {`}, rapid.MapOf(drawWord, drawWord).Draw(t, "values")
	for _, key := range slices.Sorted(maps.Keys(values)) {
		lines = append(lines, fmt.Sprintf("%q: %q,", key, values[key]))
	}
	return append(lines, `"last": ""`, "}}}")
}

func readSettings(path string) (any, error) {
	file, err := properties.ReadFile(path)
	if err != nil {
		return nil, err
	}
	loaded, _ := settings.Load(settings.Source{Lines: file.Lines})
	return loaded.Shown(), nil
}

func readRules(path string) (any, error) {
	text, err := input.ReadText(path, access.MaxPolicyBytes)
	if err != nil {
		return nil, err
	}
	file, err := access.ParseFile(text)
	if err != nil {
		return nil, err
	}
	for i := range file.Policy.Allow {
		file.Policy.Allow[i].Line = 0
	}
	return fmt.Sprint(*file.Policy, file.Views.Entries()), nil
}

// TestSavingChangesNothing promises that no habit of an editor changes the meaning of a valid file. A failure prints its
// seed, and -rapid.seed repeats it.
func TestSavingChangesNothing(t *testing.T) {
	kinds := map[string]struct {
		draw func(*rapid.T) []string
		read func(path string) (any, error)
	}{"settings": {drawSettings, readSettings}, "policy": {drawPolicy, readRules}, "KV": {drawKV, readKV}}
	for name, kind := range kinds {
		path := filepath.Join(t.TempDir(), name)
		t.Run(name, rapid.MakeCheck(func(t *rapid.T) {
			read := func(text string) any {
				if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
				meaning, err := kind.read(path)
				if err != nil {
					t.Fatalf("%q: %v", text, err)
				}
				return meaning
			}
			lines := kind.draw(t)
			if diff := cmp.Diff(read(strings.Join(lines, "\n")), read(resave(t, lines))); diff != "" {
				t.Errorf("(-clean +saved):\n%s", diff)
			}
		}))
	}
}

func readKV(path string) (any, error) {
	file, err := kvfile.Read(path)
	return file.Tables, err
}
