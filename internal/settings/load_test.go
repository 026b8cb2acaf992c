package settings

import (
	"strings"
	"testing"

	"namesrv/internal/util/properties"
)

func loadText(t *testing.T, text string) (Settings, []Problem) {
	t.Helper()
	file, err := properties.ParseFile([]byte("# first line\n" + text))
	if err != nil {
		t.Fatal(err)
	}
	return Load(Source{Lines: file.Lines})
}

func TestValuesOfAFile(t *testing.T) {
	tests := []struct {
		line, value string
		severity    Severity
		problem     string // "" for none
	}{
		{"waitSecondsForService=2m", "120", Notice, ""},
		{"maxTableBytes=1GiB", "1073741824", Notice, ""},
		{"historyAddressDays=7d", "7", Notice, ""},
		{"askSilentBrokerAfterMillis=5s", "5000", Notice, ""},
		{"askSilentBrokerAfterMillis=0", "0", Notice, ""},
		{"askSilentBrokerAfterMillis=999", "33000", Fatal, "from 1000 to 3600000, or 0"},
		{"askSilentBrokerAfterMillis=-1", "33000", Fatal, "from 1000 to 3600000, or 0"},
		{"enableTopicList=", "true", Notice, ""},
		{"serverWorkerThreads=many", "8", Notice, ""},
		{"clientRequestThreadPoolNums=0", "0", Notice, ""},
		{"clusterTest=true", "true", Notice, ""},
		{"listenPort=1 ", "1", Notice, "Apache NameServer would ignore it"},
		{"listenPort=1\nlistenPort=2", "2", Notice, "set again in line 3"},
		{"serverChannelMaxIdleTimeSeconds=60", "90", Notice, "uses 90"},
		{"serverChannelMaxIdleTimeSeconds=0", "3600", Notice, "uses 3600"},
		{"scanNotActiveBrokerInterval=1", "100", Notice, "uses 100"},
		{"listenPort=1 # why", "9876", FailsCheck, "default (9876) is used"},
		{"enableTopicList=yes", "false", FailsCheck, "neither true nor false"},
		{"dataDir=/\xb6\xa9", "/¶©", FailsCheck, "not valid UTF-8"},
		{"dataDir=~/data", "~/data", Notice, "taken literally"},
		{"maxTableBytes=300", newTableBytes, Fatal, "must be from"},
		{"changesFrom", "", Fatal, "no value"},
		{"listenPort=70000", "9876", Fatal, "65535"},
	}
	for _, tt := range tests {
		s, problems := loadText(t, tt.line)
		name, _, _ := strings.Cut(tt.line, "=")
		if s.Text(name) != tt.value || len(problems) != min(len(tt.problem), 1) {
			t.Errorf("%q: value %q, problems %v", tt.line, s.Text(name), problems)
		} else if problems != nil && (problems[0].Severity != tt.severity || !strings.HasPrefix(problems[0].Text, "line 2: "+name) || !strings.Contains(problems[0].Text, tt.problem)) {
			t.Errorf("%q: %v", tt.line, problems)
		}
	}
}

func TestUnknownKeys(t *testing.T) {
	for severity, meanings := range map[Severity]map[string]string{
		Notice: {"brokerClusterName=c": "", "haListenPort=1": "", "aclEnable=true": "", "sendThreadPoolQueueCapacity=1": "",
			"peerPort=1": "", "grpcTlsEnable=true": "", "<!--": "", "You may use this file": "", "=x": "",
			"orderMessage=true": "orderMessageEnable"},
		FailsCheck: {"orderMessageEnabel=true": "orderMessageEnable", "listenport=1": ListenPort, "dataDri=d": DataDir, "node-id=n": NodeID},
		Fatal: {"changeFrom=secret": ChangesFrom, "changesForm=secret": ChangesFrom, "--changes-from=secret": ChangesFrom, "export changesFrom=secret": ChangesFrom,
			"NAMESRV_CHANGES_FROM=secret": ChangesFrom, "changesFrom＝secret": ChangesFrom, "adminToken=secret": AdminTokenFile, "peerCaFile=secret": PeerCA,
			"tls.mode=secret": "", "peerCaCert=secret": PeerCA, "accessPolicies=secret": AccessPolicy, "changesFromNetworks=secret": ChangesFrom,
			"accessPolicyPath=secret": AccessPolicy, "-Dtls.server.mode=secret": TLSServerMode, "tls.server.authclient=secret": TLSServerVerify},
	} {
		for line, meant := range meanings {
			_, problems := loadText(t, line)
			if len(problems) != 1 || problems[0].Severity != severity || !strings.HasPrefix(problems[0].Text, "line 2: ") ||
				meant != "" && !strings.HasSuffix(problems[0].Text, `"`+meant+`"?`) || strings.Contains(problems[0].Text, "secret") {
				t.Errorf("%q: %v", line, problems)
			}
		}
	}
}

func TestStrayBackslashesAreReported(t *testing.T) {
	const swallowed = "makes the changesFrom line part of this value"
	for text, want := range map[string]string{
		"rocketmqHome=D:\\mq\\\nchangesFrom=10.0.0.1": swallowed,
		"rocketmqHome=D:\\\nchangesFrom 10.0.0.1":     swallowed,
		"join=a:1,\\\n  b:1,\\\nchangesFrom=10.0.0.1": swallowed,
		"changesFrom=\\ \n  10.0.0.1":                 "ends with a backslash and a space",
	} {
		_, problems := loadText(t, text)
		if len(problems) == 0 || problems[0].Severity != Fatal || !strings.Contains(problems[0].Text, want) {
			t.Errorf("%q: %v", text, problems)
		}
	}
}

func TestLinesThatDoNotAffectTheNext(t *testing.T) {
	for _, first := range []string{"rocketmqHome=D:\\mq\\ ", "# see D:\\", "; changeFrom=x", ";changesFrom=x",
		"//changesFrom=x", "; see D:\\", "// C:\\users"} {
		s, problems := loadText(t, first+"\nchangesFrom=10.0.0.1")
		if problems != nil || s.Text(ChangesFrom) != "10.0.0.1" {
			t.Errorf("%q: %v", first, problems)
		}
	}
}
