// Command simulate implements scripts/simulate. It builds the simulator's test binary with a modified Go runtime, under
// which every run replays exactly, and starts one process per run. A process is never reused, because lazy
// initialization consumes random numbers, so a run would depend on the runs before it.
//
// A replay is exact for the same source code, Go version and kind of CPU.
//
//	options.go             the command line, and the runs that it selects
//	edits.go, overlay.go   the changes to the runtime, and the build overlay that applies them
//	binary.go              builds and starts the test binary
//	search.go              distributes runs over all cores, and reports their results
package main
