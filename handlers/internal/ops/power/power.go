// Package power tells a server that Windows is about to suspend or has logged a user off, and keeps an idle PC awake.
//
// With Fast Startup, which is the default, "Shut down" logs the users off and then hibernates the services. So a service is
// never stopped, and these two events are all that it hears.
package power

import (
	"context"
	"time"
)

// suspendWait is a little less than the two seconds for which Windows waits before a suspend
// (https://learn.microsoft.com/windows/win32/power/pbt-apmsuspend).
const suspendWait = 1800 * time.Millisecond

// Machine connects the system's events with the server that runs at the time.
type Machine struct {
	// KeepAwake forbids sleep for idleness until ctx ends, and returns then. The lid and the power button still work.
	KeepAwake func(ctx context.Context) error

	requests chan chan struct{} // each is closed when its save has ended
}

// New returns a machine whose events the caller reports.
func New(keepAwake func(context.Context) error) *Machine {
	const mostQueued = 4 // one shutdown sends up to three
	return &Machine{KeepAwake: keepAwake, requests: make(chan chan struct{}, mostQueued)}
}

// MaySwitchOff asks for a save, and waits for it as long as Windows does. One that takes longer goes on after the resume.
func (m *Machine) MaySwitchOff() {
	saved := make(chan struct{})
	select {
	case m.requests <- saved:
	default: // a queued save will have the same changes
	}
	select {
	case <-saved:
	case <-time.After(suspendWait):
	}
}

// Serve calls save for each event, one at a time, until ctx ends. It does not wait for a save that hangs then.
func (m *Machine) Serve(ctx context.Context, save func(context.Context)) {
	for {
		var saved chan struct{}
		select {
		case <-ctx.Done():
			return
		case saved = <-m.requests:
		}
		go func() {
			defer close(saved)
			save(ctx)
		}()
		select {
		case <-ctx.Done():
			return
		case <-saved:
		}
	}
}
