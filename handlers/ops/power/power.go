// Package power tells a server that Windows is about to suspend or has logged a user off, and keeps an idle PC awake.
//
// With Fast Startup, which is the default, "Shut down" logs the users off and then hibernates the services. So a service is
// never stopped, and these two events are all that it hears.
package power

import (
	"context"
	"sync"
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

// Serve calls the saves for each event until ctx ends, and does not wait for one that hangs then. A save waits only for its own
// previous call, so the slow upload of a logoff does not delay the USB drive's backup at the suspend.
func (m *Machine) Serve(ctx context.Context, saves ...func(context.Context)) {
	busy := make([]sync.Mutex, len(saves))
	saveAll := func(saved chan struct{}) {
		var running sync.WaitGroup
		for i, save := range saves {
			running.Go(func() {
				busy[i].Lock()
				defer busy[i].Unlock()
				save(ctx)
			})
		}
		running.Wait()
		close(saved)
	}
	for {
		select {
		case <-ctx.Done():
			return
		case saved := <-m.requests:
			go saveAll(saved)
		}
	}
}
