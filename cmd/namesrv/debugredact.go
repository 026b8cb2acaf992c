package main

import (
	"encoding/json"
	"regexp"

	"namesrv/admin/api"
	"namesrv/internal/toolkit/diagnose/findings"
)

const redactedText = "(redacted)"

// redactFindings removes the text that may quote KV values, such as order configurations.
func redactFindings(data []byte) ([]byte, error) {
	var found []api.Finding
	if err := json.Unmarshal(data, &found); err != nil {
		return nil, err
	}
	for i := range found {
		if f := &found[i]; findings.MayQuoteKV(*f) {
			f.Title, f.Affects, f.Fix = redactedText, redactedText, redactedText
			f.About = f.About[:min(1, len(f.About))] // the subject; the objects after it may come from the value
		}
	}
	return json.MarshalIndent(found, "", "  ")
}

var kvValueHash = regexp.MustCompile(` \(SHA-256 [0-9a-f]+\)`)

// redactEvents removes the hashes of KV values, because a short value can be guessed from its hash.
func redactEvents(data []byte) ([]byte, error) {
	var recent api.Events
	if err := json.Unmarshal(data, &recent); err != nil {
		return nil, err
	}
	for i, event := range recent.Events {
		recent.Events[i].Detail = kvValueHash.ReplaceAllString(event.Detail, "")
	}
	return json.MarshalIndent(recent, "", "  ")
}
