package serve

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func TestComposeAdvertisesTheListeningPort(t *testing.T) {
	compose, err := os.ReadFile("../../../../deploy/compose/compose.yaml")
	if err != nil {
		t.Fatal(err)
	}
	name := regexp.MustCompile(`hostname: "(.+)"`).FindSubmatch(compose)
	if name == nil || strings.Contains(string(compose), "NAMESRV_ADVERTISE:") {
		t.Fatal("compose.yaml must set the host name, and leave NAMESRV_ADVERTISE to .env")
	}
	hostname = func() (string, error) { return string(name[1]), nil }
	t.Cleanup(func() { hostname = os.Hostname })
	for _, tt := range []struct{ host, flag, want string }{
		{"10.0.0.1", "", "10.0.0.1:9876"},
		{"10.0.0.1", "--listen=0.0.0.0:9877", "10.0.0.1:9877"},
		{"[fd00::1]", "--listen=[::]:9877", "[fd00::1]:9877"},
		{"host1", "--configFile=" + writeFile(t, "listenPort=9877"), "host1:9877"},
		{"host1", "--advertise=public:1", "public:1"},
	} {
		args := []string{"--peer-advertise=" + tt.host + ":9875", "--peer-network-trusted"}
		if tt.flag != "" {
			args = append(args, tt.flag)
		}
		if got := mustConfig(t, args...).Advertise.String(); got != tt.want {
			t.Errorf("%+v: got %s", tt, got)
		}
	}
}
