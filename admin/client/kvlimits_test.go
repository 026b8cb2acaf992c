package client

import (
	"strings"
	"testing"

	"namesrv/admin/api"
)

func TestCheckKV(t *testing.T) {
	const around = len(`{"value":""}`)
	tests := map[string]struct{ namespace, key, value, want string }{
		"fine":               {"NS", "k", "v", ""},
		"no value":           {"NS", "k", "", ""},
		"dots":               {"..", ".", "v", ""},
		"empty namespace":    {"", "k", "v", ""},
		"empty key":          {"NS", "", "v", ""},
		"namespace no UTF-8": {"\xff", "k", "v", "UTF-8"},
		"key no UTF-8":       {"NS", "\xff", "v", "UTF-8"},
		"value no UTF-8":     {"NS", "k", "\xff", "UTF-8"},
		"long key":           {"NS", strings.Repeat("k", api.MaxHeaderBytes), "v", "URL-encoded"},
		"longest value":      {"NS", "k", strings.Repeat("v", api.MaxBody-around), ""},
		"longer value":       {"NS", "k", strings.Repeat("v", api.MaxBody-around+1), "as JSON"},
		"escaped value":      {"NS", "k", strings.Repeat("\n", api.MaxBody/2), "as JSON"},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			err := CheckKV(tc.namespace, tc.key, tc.value)
			if (err == nil) != (tc.want == "") || err != nil && !strings.Contains(err.Error(), tc.want) {
				t.Errorf("%v, want %q", err, tc.want)
			}
		})
	}
}
