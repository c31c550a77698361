package platform

import (
	"time"
	"unsafe"

	"golang.org/x/sys/windows"
)

// None of these calls fails for a valid pointer.
var (
	unbiasedInterruptTime = windows.NewLazySystemDLL("kernel32.dll").NewProc("QueryUnbiasedInterruptTime")
	performanceCounter    = windows.NewLazySystemDLL("kernel32.dll").NewProc("QueryPerformanceCounter")
	performanceFrequency  = windows.NewLazySystemDLL("kernel32.dll").NewProc("QueryPerformanceFrequency")
)

// Stopwatch returns a function that tells the time since this call, to a microsecond. time.Now advances in ticks of up to
// 16 ms here, so most syncs would seem to take no time.
func Stopwatch() (elapsed func() time.Duration) {
	perSecond := readCounter(performanceFrequency)
	began := readCounter(performanceCounter)
	return func() time.Duration {
		seconds := float64(readCounter(performanceCounter)-began) / float64(perSecond)
		return time.Duration(seconds * float64(time.Second))
	}
}

// AwakeNow reads a clock for intervals that stands still while the machine sleeps. Go's goes on here.
func AwakeNow() time.Time {
	awake := time.Duration(readCounter(unbiasedInterruptTime)) * 100 * time.Nanosecond
	slept := windows.DurationSinceBoot() - awake
	if slept < time.Second { // the two counters differ by a tick
		return time.Now()
	}
	return time.Now().Add(-slept)
}

func readCounter(call *windows.LazyProc) (value int64) {
	_, _, _ = call.Call(uintptr(unsafe.Pointer(&value)))
	return value
}
