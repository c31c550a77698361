package platform

import (
	"errors"
	"os/exec"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// readBootID reads the UUID that the kernel draws at each boot, and keeps through sleep.
func readBootID() string {
	id, _ := unix.Sysctl("kern.bootsessionuuid") // "" is an unknown boot
	return id
}

// uptime reads CLOCK_MONOTONIC, which on macOS goes on during sleep: see clock_gettime(3). Go's own clock does not.
func uptime() (time.Duration, error) {
	var t unix.Timespec
	err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &t)
	return time.Duration(t.Nano()), err
}

// machineID asks ioreg, since gethostuuid(2) needs cgo. The sysctl kern.uuid is the same on all Macs with one kernel.
var machineID = sync.OnceValue(func() string {
	output, _ := exec.Command("/usr/sbin/ioreg", "-rd1", "-c", "IOPlatformExpertDevice").Output() // a failure gives no id
	return orHostName(hardwareUUID(string(output)))
})

func clockSynchronised() (bool, error) { return false, errors.New("comanda can't ask macOS for that") }

func programOf(pid int) string {
	if pid == 0 { // that would be the kernel
		return ""
	}
	process, err := unix.SysctlKinfoProc("kern.proc.pid", pid)
	if err != nil {
		return ""
	}
	return unix.ByteSliceToString(process.Proc.P_comm[:])
}
