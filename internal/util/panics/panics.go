package panics

import (
	"errors"
	"runtime/debug"

	"github.com/hashicorp/go-hclog"
)

// Err is the error that [Catch] returns after a panic.
var Err = errors.New("internal error")

// Catch calls one step of a background task. If the step panics, Catch logs the panic with its stack and returns [Err].
// Goroutines that the step starts need a Catch of their own. The step must release its locks with defer.
func Catch(log hclog.Logger, task string, step func()) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			log.Error("a background task panicked and will continue with its next step: please report this", "task", task,
				"cause", cause, "stack", string(debug.Stack()))
			err = Err
		}
	}()
	step()
	return nil
}
