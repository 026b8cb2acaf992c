//go:build system || long

package conformance

import "slices"

// scenarios contains all scenarios of the package.
var scenarios = slices.Concat(freshCases, kvCases, formCases, registerCases, groupCases, topicCases, lifeCases, settingCases, noticeCases,
	controllerCases, frameCases, batchCases, nullCases)
