//go:build unix

package terminal

import "os"

// enableEscapes does nothing, because Unix terminals always interpret escape sequences.
func enableEscapes(*os.File) {}
