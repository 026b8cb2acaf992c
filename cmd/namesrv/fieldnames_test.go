package main

import (
	"testing"

	"namesrv/cluster/recovery"
	"namesrv/internal/access"
	"namesrv/internal/testutil/fieldnames"
	"namesrv/internal/toolkit/scaling"
)

// Commands print these types with -o json, in addition to the bodies of the HTTP API.
func TestFieldNames(t *testing.T) {
	fieldnames.Check(t, "json", map[string]any{
		"access-key":     createdKey{},
		"access-suggest": access.Suggestion{},
		"access-test":    testedPolicy{},
		"add":            scaling.Addition{},
		"retire":         scaling.Retirement{},
		"backup":         backup{},
		"check":          checkReport{},
		"debug":          debugResult{},
		"drain":          drainedBroker{},
		"explain":        explanation{},
		"forget":         forgottenBroker{},
		"import-file":    importedFile{},
		"kv-import":      importReport{},
		"recover":        recovery.Inspection{},
		"remove":         removal{},
		"restore":        restoreReport{},
		"restore-topics": restoredTopics{},
		"secret":         createdSecret{},
		"status":         overview{},
		"tls":            createdPair{},
		"view":           changedView{},
	})
}
