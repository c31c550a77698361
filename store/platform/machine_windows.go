package platform

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"time"
	"unsafe"

	"golang.org/x/sys/windows"
	"golang.org/x/sys/windows/registry"
)

// timeOfDay is SYSTEM_TIMEOFDAY_INFORMATION. Microsoft documents its size alone.
type timeOfDay struct {
	BootTime     int64
	_            [3]int64
	BootTimeBias int64 // by how much the wall clock was set since, which moves BootTime too
	_            int64
}

// bootCounterAddress is that of KUSER_SHARED_DATA.BootId, which the loader raises at each boot. Every process has that
// page (https://learn.microsoft.com/windows-hardware/drivers/ddi/ntddk/ns-ntddk-kuser_shared_data).
const bootCounterAddress = 0x7FFE02C4

// readBootID joins three facts, since Windows draws no id. The counter can repeat after a repair of the system, and the
// boot time with a dead clock battery. See also BootIDIsCertain.
func readBootID() string {
	var times timeOfDay
	err := windows.NtQuerySystemInformation(windows.SystemTimeOfDayInformation, unsafe.Pointer(&times), uint32(unsafe.Sizeof(times)), nil)
	if err != nil {
		return ""
	}
	var counter [4]byte
	err = windows.ReadProcessMemory(windows.CurrentProcess(), bootCounterAddress, &counter[0], uintptr(len(counter)), nil)
	if err != nil {
		return ""
	}
	facts := fmt.Appendln(nil, machineID(), counter, times.BootTime-times.BootTimeBias)
	return fmt.Sprintf("%.16x", sha256.Sum256(facts))
}

// uptime reads GetTickCount64, which includes sleep and hibernation
// (https://learn.microsoft.com/windows/win32/sysinfo/windows-time).
func uptime() (time.Duration, error) { return windows.DurationSinceBoot(), nil }

func machineID() string { return orHostName(machineGUID()) }

// machineGUID is drawn when Windows is installed.
func machineGUID() string {
	key, err := registry.OpenKey(registry.LOCAL_MACHINE, `SOFTWARE\Microsoft\Cryptography`, registry.QUERY_VALUE|registry.WOW64_64KEY)
	if err != nil {
		return ""
	}
	defer key.Close()
	guid, _, _ := key.GetStringValue("MachineGuid") // "" after an error
	return guid
}

func clockSynchronised() (bool, error) {
	return false, errors.New("comanda can't ask Windows for that")
}

func programOf(int) string { return "" }
