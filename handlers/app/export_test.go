package app

import (
	"syscall"

	"comanda/handlers/ops/power"
	"comanda/handlers/ops/systemd"
)

// ErrWindowClosed is the cause of a stop when a console window is closed on Windows.
var ErrWindowClosed = causeOf(syscall.SIGTERM, "windows")

// UnderServiceManager has an appliance report to NOTIFY_SOCKET, as one that Process runs does.
func UnderServiceManager(e Env) Env {
	e.process = &process{service: systemd.NewService()}
	return e
}

// OnMachine is env for a process that hears of a machine's power events.
func OnMachine(env Env, m *power.Machine) Env {
	env.machine = func() (*power.Machine, error) { return m, nil }
	return env
}

// WithSeededJitter makes an appliance's backoff the same in every run.
func WithSeededJitter(env Env) Env {
	env.seededJitter = true
	return env
}
