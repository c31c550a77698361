package winapp

import (
	"context"
	"io"

	"comanda/handlers/ops/systemd"
)

// Server runs `comanda serve` until ctx ends. It returns the exit code, and the server's error if it got as far as starting.
type Server func(ctx context.Context, run Run) (code int, err error)

// Run is what a Server gets in place of a command line and a terminal.
type Run struct {
	DB      string           // absolute
	Log     io.Writer        // its last line is the cause of a failure
	Manager *systemd.Service // nil in a window
	Ready   func(url string) // called at each start, also after the console has changed the settings
}

// Exit codes of a Server.
const (
	exitFailed = 1
	exitUsage  = 2
	exitConfig = 78 // in place of exitUsage, with COMANDA_SYSEXITS
)
