package client

import (
	"encoding/json"
	"errors"
	"fmt"
	"unicode/utf8"

	"namesrv/admin/api"
)

// CheckKV returns an error if no server can accept a KV entry, because it is malformed or too long for an API request.
// A server can refuse other entries, too, such as those that are too large for the Raft log.
func CheckKV(namespace, key, value string) error {
	if !utf8.ValidString(namespace) || !utf8.ValidString(key) || !utf8.ValidString(value) {
		return errors.New("the entry is not valid UTF-8")
	}
	if sent := len(kvPath(namespace, key)); sent > api.MaxHeaderBytes {
		return fmt.Errorf("the namespace and key are too long: %d bytes when URL-encoded (limit %d)",
			sent, api.MaxHeaderBytes)
	}
	body, err := json.Marshal(api.PutBody{Value: &value})
	if err != nil {
		return fmt.Errorf("encode the value: %w", err)
	}
	if len(body) > api.MaxBody {
		return fmt.Errorf("the value is too large: %d bytes as JSON (limit %d)", len(body), api.MaxBody)
	}
	return nil
}
