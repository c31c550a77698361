package workflow

import (
	"time"
	"unsafe"

	"golang.org/x/sys/windows"
)

var getThreadTimes = windows.NewLazySystemDLL("kernel32.dll").NewProc("GetThreadTimes")

// threadTime is the CPU time of the calling thread, or 0 if the system does not tell it.
func threadTime() time.Duration {
	var created, exited, kernel, user int64 // each a FILETIME, in units of 100 ns
	succeeded, _, _ := getThreadTimes.Call(uintptr(windows.CurrentThread()),
		uintptr(unsafe.Pointer(&created)), uintptr(unsafe.Pointer(&exited)), uintptr(unsafe.Pointer(&kernel)), uintptr(unsafe.Pointer(&user)))
	if succeeded == 0 {
		return 0
	}
	return time.Duration(kernel+user) * 100
}
