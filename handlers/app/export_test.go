package app

import "comanda/handlers/internal/systemd"

// UnderServiceManager has an appliance report to NOTIFY_SOCKET, as one that Process runs does.
func UnderServiceManager(e Env) Env {
	e.process = &process{service: systemd.NewService()}
	return e
}
