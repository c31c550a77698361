package platform

import (
	"os"
	"regexp"
	"sync"
)

var bootID = sync.OnceValue(readBootID)

// BootClock returns an id of this boot of the machine, and the milliseconds since it began, time asleep included. All
// processes read the same clock, and setting the wall clock does not move it. boot is "" if the system does not tell.
func BootClock() (boot string, ms int64) {
	up, err := uptime()
	if err != nil {
		return "", 0
	}
	return bootID(), up.Milliseconds()
}

// MachineID returns the id that tells this machine from others, or "" if it has none, as a container.
func MachineID() string { return machineID() }

// ClockSynchronised reports whether a time service keeps the wall clock right. Only Linux tells.
func ClockSynchronised() (bool, error) { return clockSynchronised() }

// ProgramOf returns the name of a process's program, or "".
func ProgramOf(pid int) string { return programOf(pid) }

var platformUUID = regexp.MustCompile(`"IOPlatformUUID" = "([0-9A-Fa-f-]{36})"`)

// hardwareUUID finds a Mac's id in the output of ioreg(8), or returns "".
func hardwareUUID(ioreg string) string {
	match := platformUUID.FindStringSubmatch(ioreg)
	if match == nil {
		return ""
	}
	return match[1]
}

// orHostName stands in for an id that Windows or macOS has not given. Without any, a copy from another machine would pass
// for this one's own file.
func orHostName(id string) string {
	if id != "" {
		return id
	}
	name, _ := os.Hostname()
	return name
}
