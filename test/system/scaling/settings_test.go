//go:build long

package scaling

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestOneFileCausesNoQuestion promises that "broker add" asks nothing about brokers of different releases on different
// machines, as long as they have the same file.
func TestOneFileCausesNoQuestion(t *testing.T) {
	harness.ParallelJVMs(t)
	versions := []rocketmq.Version{rocketmq.V497, rocketmq.V533, rocketmq.V550, rocketmq.Default}
	harness.NeedJava(t, versions...)
	n := harness.StartNode(t, "n1")
	var configs []rocketmq.BrokerConfig
	for i, version := range versions {
		configs = append(configs, rocketmq.BrokerConfig{
			Version: version, Name: fmt.Sprint("broker-", i), NameServers: []string{n.Client},
			Host: fmt.Sprint("127.0.0.", i+1), Topics: []string{fmt.Sprint("topic-", i)},
			Options:    []string{fmt.Sprint("-XX:ActiveProcessorCount=", 1+3*i), fmt.Sprintf("-Xmx%dm", 384+64*i)},
			Properties: []string{"authenticationEnabled = False", "popReviveSkipIfGroupAbsent=FALSE", "misspeltSetting=1"},
		})
	}
	harness.StartBrokers(t, configs...)
	for template := range versions {
		for added := min(template, 1); added < len(versions); added++ { // 5.x is no template for 4.x
			if added != template {
				line := fmt.Sprintf("broker add broker-%d --like broker-%d --dry-run -o json", added, template)
				start(t, n, line).exits(0, `"differing_settings": []`, `"warnings": []`)
			}
		}
	}
}

// TestAddReadsSettingsAsTheBrokerDoes promises that the users are compared, however the file spells "true".
func TestAddReadsSettingsAsTheBrokerDoes(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedJava(t, rocketmq.Default)
	n := harness.StartNode(t, "n1")
	old := rocketmq.BrokerConfig{
		NameServers: []string{n.Client}, CheckKeys: true, Properties: []string{"authenticationEnabled = True"},
	}
	added := old
	old.Name, old.Topics, added.Name = "broker-a", []string{"orders"}, "broker-b"
	template := admin{Broker: harness.StartBrokers(t, old, added)[0], t: t, key: rocketmq.BrokerKey}
	const codeCreateUser = 3001
	template.send(codeCreateUser, fields{"username": "shop"}, object{"username": "shop", "password": "password-of-the-shop"})
	keys := harness.WriteFile(t, "keys", rocketmq.BrokerKey.Name+" "+rocketmq.BrokerKey.Secret+"\n")
	start(t, n, add+" --access-key "+rocketmq.BrokerKey.Name+" --access-keys-file "+keys).
		exits(1, "users of broker-a are missing", "shop")
}

// TestAddAfterCopiedConfig promises that a broker which has got another one's config directory does not keep that
// broker's positions, with which its first messages would be skipped.
func TestAddAfterCopiedConfig(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedJava(t, rocketmq.Default)
	n := harness.StartNode(t, "n1")
	config := rocketmq.BrokerConfig{
		Name: "broker-a", NameServers: []string{n.Client}, Dir: t.TempDir(), Topics: []string{"orders"},
		Properties: []string{"timerWheelEnable=true"},
	}
	old := admin{Broker: harness.StartBroker(t, config), t: t}
	old.createGroups("billing")
	old.call(message("orders", nil))
	old.call(message("orders", fields{"properties": "TIMER_DELAY_SEC\x013600\x02"}))
	old.call(commit("orders", "billing", 0, 1))
	original := filepath.Join(config.Dir, "store", "config")
	harness.Eventually(t, time.Minute, "the saved offsets", func() error {
		saved, _ := os.ReadFile(filepath.Join(original, "consumerOffset.json"))
		return harness.Contains(saved, "orders@billing")
	})

	config.Name, config.Dir = "broker-b", t.TempDir()
	copied := filepath.Join(config.Dir, "store", "config")
	if err := os.CopyFS(copied, os.DirFS(original)); err != nil {
		t.Fatal(err)
	}
	added := admin{Broker: harness.StartBroker(t, config), t: t}
	awaitStatus(added)
	start(t, n, add).exits(1, "timer messages", "config directory")

	added.Kill()
	if err := os.Remove(filepath.Join(copied, "timercheck")); err != nil {
		t.Fatal(err)
	}
	added = restart(t, n, added)
	awaitStatus(added)
	start(t, n, add).exits(0, "8 offsets")
	if offsets := fmt.Sprint(added.offsets()["orders@billing"]); strings.Count(offsets, ":0") != 8 {
		t.Errorf("the group would start at %s", offsets)
	}
}

// awaitStatus waits until a broker reports its status, which it does not in its first second.
func awaitStatus(b admin) {
	harness.Eventually(b.t, time.Minute, "the status of "+b.Name, func() error {
		_, err := harness.Try(b.t, b.Addr, &rocketmq.Frame{Code: codeStatus})
		return err
	})
}
