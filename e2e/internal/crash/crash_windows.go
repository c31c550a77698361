package crash

import (
	"fmt"
	"os"

	"golang.org/x/sys/windows"
)

// KillName is what this system calls the kill that a process can't handle.
const KillName = "TerminateProcess"

// KilledCode is the exit code of a killed process. Windows reports no cause of death, so the code stands for it. It is the
// one that a Unix shell shows after SIGKILL, and comanda never exits with it.
const KilledCode = 137

// fate says what the signal does to a process here.
func (s SelfSignal) fate() string {
	if s == Kill {
		return "killed by " + KillName
	}
	return "suspended"
}

// sendToSelf kills the process, or blocks until it is resumed.
func (s SelfSignal) sendToSelf() {
	if s == Kill {
		killSelf()
		select {} // the call does not return
	}
	if err := stopSelf(); err != nil {
		fmt.Fprintf(os.Stderr, "!!! %s: this process was not suspended: %v\n", CrashVar, err)
	}
}

// killSelf terminates the process. Unlike os.Exit, that runs no further code in it, not even that of a DLL.
//
// It prefers a job object, since terminating a job ends every thread, including the caller. Wine's TerminateProcess spares
// the calling thread, which can then deadlock on a mutex that a killed thread holds.
func killSelf() {
	job, err := windows.CreateJobObject(nil, nil)
	if err == nil {
		err = windows.AssignProcessToJobObject(job, windows.CurrentProcess())
	}
	if err == nil {
		_ = windows.TerminateJobObject(job, KilledCode)
	}
	_ = windows.TerminateProcess(windows.CurrentProcess(), KilledCode)
}
