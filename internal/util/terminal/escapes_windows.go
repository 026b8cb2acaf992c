package terminal

import (
	"os"

	"golang.org/x/sys/windows"
)

// enableEscapes makes an output console interpret escape sequences.
func enableEscapes(f *os.File) {
	var mode uint32
	if console := windows.Handle(f.Fd()); windows.GetConsoleMode(console, &mode) == nil {
		_ = windows.SetConsoleMode(console, mode|windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING) // old consoles cannot
	}
}
