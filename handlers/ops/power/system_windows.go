package power

import (
	"context"
	"fmt"
	"runtime"
	"sync"
	"unsafe"

	"golang.org/x/sys/windows"
	"golang.org/x/sys/windows/svc"
)

// Neither loads user32.dll, after which a console program would no longer be told of a logoff.
var (
	registerForSuspend = windows.NewLazySystemDLL("powrprof.dll").NewProc("PowerRegisterSuspendResumeNotification")
	setExecutionState  = windows.NewLazySystemDLL("kernel32.dll").NewProc("SetThreadExecutionState")
)

// Windows' constants.
const (
	deviceNotifyCallback = 2
	pbtAPMSuspend        = 4
	esContinuous         = 0x80000000
	esSystemRequired     = 1
)

// thisPC lives as long as the process, since Windows keeps its subscription.
var thisPC = sync.OnceValue(func() *subscription { return subscribe(New(keepAwake)) })

// System returns this PC. The error says that it will report no suspend, except to a service.
func System() (*Machine, error) { return thisPC().machine, thisPC().err }

type subscription struct {
	parameters struct{ callback, context uintptr } // DEVICE_NOTIFY_SUBSCRIBE_PARAMETERS
	handle     uintptr
	machine    *Machine
	err        error
}

// subscribe uses a callback, which can hold a suspend up. Package svc acknowledges a service's event before its handler has run.
func subscribe(m *Machine) *subscription {
	s := &subscription{machine: m, err: registerForSuspend.Find()}
	if s.err != nil {
		return s
	}
	s.parameters.callback = windows.NewCallback(func(_, event, _ uintptr) uintptr {
		if uint32(event) == pbtAPMSuspend {
			m.MaySwitchOff()
		}
		return 0
	})
	code, _, _ := registerForSuspend.Call(deviceNotifyCallback, uintptr(unsafe.Pointer(&s.parameters)), uintptr(unsafe.Pointer(&s.handle)))
	if uint32(code) != 0 {
		s.err = windows.Errno(uint32(code))
	}
	return s
}

// ServiceControls are those that a service accepts for Control.
const ServiceControls = svc.AcceptPowerEvent | svc.AcceptSessionChange

// Control takes any request to a service, and does not block.
func (m *Machine) Control(request svc.ChangeRequest) {
	suspends := request.Cmd == svc.PowerEvent && request.EventType == pbtAPMSuspend
	logsOff := request.Cmd == svc.SessionChange && request.EventType == windows.WTS_SESSION_LOGOFF
	if suspends || logsOff {
		go m.MaySwitchOff()
	}
}

func keepAwake(ctx context.Context) error {
	runtime.LockOSThread() // the state belongs to a thread
	defer runtime.UnlockOSThread()
	before, _, err := setExecutionState.Call(esContinuous | esSystemRequired)
	if uint32(before) == 0 {
		return fmt.Errorf("set the execution state: %w", err)
	}
	<-ctx.Done()
	_, _, _ = setExecutionState.Call(esContinuous) // it has just worked
	return nil
}
