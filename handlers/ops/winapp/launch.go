package winapp

import (
	"slices"
	"strings"
)

// launch is how a process without arguments was started.
type launch struct {
	consoleProcesses int    // that share its console, itself included
	redirected       bool   // a standard stream is not the console
	session          uint32 // 0 is that of services, which has no desktop
	parent           string // the name of its program, or "" if it has ended
}

// schedulers start the programs of the Task Scheduler.
var schedulers = []string{"svchost.exe", "taskeng.exe", "taskhostw.exe"}

// isDoubleClick reports whether a person has opened the program in a window of its own, which closes when it ends. A shell
// or `go run` would share the console. The parent need not be Explorer, since a browser opens downloads too.
func (l launch) isDoubleClick() bool {
	ownWindow := l.consoleProcesses == 1 && !l.redirected
	unattended := l.session == 0 || slices.Contains(schedulers, strings.ToLower(l.parent))
	return ownWindow && !unattended
}
