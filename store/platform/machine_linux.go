package platform

import (
	"fmt"
	"os"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// systemValue is the text of one of the system's small files, or "" if it can't be read.
func systemValue(path string) string {
	text, _ := os.ReadFile(path)
	return strings.TrimSpace(string(text))
}

func readBootID() string { return systemValue("/proc/sys/kernel/random/boot_id") }

func uptime() (time.Duration, error) {
	var t unix.Timespec
	err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &t)
	return time.Duration(t.Nano()), err
}

func machineID() string {
	for _, path := range []string{"/etc/machine-id", "/var/lib/dbus/machine-id"} {
		id := systemValue(path)
		if id != "" && id != "uninitialized" { // see machine-id(5), on the first boot
			return id
		}
	}
	return ""
}

func clockSynchronised() (bool, error) {
	var t unix.Timex
	state, err := unix.Adjtimex(&t)
	if err != nil {
		return false, err
	}
	return state != unix.TIME_ERROR && t.Status&unix.STA_UNSYNC == 0, nil
}

func programOf(pid int) string { return systemValue(fmt.Sprintf("/proc/%d/comm", pid)) }

// PIDNamespace names the set of processes whose ids this one can check, or is "".
func PIDNamespace() string {
	namespace, err := os.Readlink("/proc/self/ns/pid")
	if err != nil {
		return ""
	}
	if bootID() == "" {
		return ""
	}
	return bootID() + " " + namespace
}
