// Package system contains the tests of the built binary, with one subpackage for each suite. The folders below it
// contain the system tests, which start the built binary and send requests to it. All but e2e need the build tag
// "system" or "long".
//
// Each suite's package comment says what it covers. Read that of harness before you write a test. To list them all, run:
//
//	go list -tags long -f '{{.ImportPath}}: {{.Doc}}' ./test/system/...
package system
