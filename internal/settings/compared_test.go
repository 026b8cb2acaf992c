package settings

import (
	"strings"
	"testing"
)

func TestComparedHasNoSecretsOrPaths(t *testing.T) {
	given := make(map[string]string)
	for _, key := range table {
		if key.Secret || IsPath(key.Name) || key.Name == BrokerAccessKey {
			given[key.Name] = "private"
		}
	}
	s, err := Settings{}.With(given)
	if err != nil {
		t.Fatal(err)
	}
	for name, value := range s.Compared() {
		if strings.Contains(value, "private") {
			t.Errorf("%s is sent to other peers", name)
		}
	}
}
