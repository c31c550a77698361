package app

import (
	"syscall"

	"comanda/handlers/internal/ops/systemd"
)

// ErrWindowClosed is the cause of a stop when a console window is closed on Windows.
var ErrWindowClosed = causeOf(syscall.SIGTERM, "windows")

// UnderServiceManager has an appliance report to NOTIFY_SOCKET, as one that Process runs does.
func UnderServiceManager(e Env) Env {
	e.process = &process{service: systemd.NewService()}
	return e
}
