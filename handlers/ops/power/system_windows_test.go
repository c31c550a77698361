package power

import (
	"context"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/windows"
	"golang.org/x/sys/windows/svc"
)

// No test can suspend its machine, so these play the system's part.

const pbtAPMResumeAutomatic = 18

func TestSuspendCallback(t *testing.T) {
	m, err := System()
	if err != nil {
		t.Fatal(err)
	}
	for want, event := range []uintptr{pbtAPMResumeAutomatic, pbtAPMSuspend} {
		_, _, _ = syscall.SyscallN(thisPC().parameters.callback, 0, event, 0)
		if len(m.requests) != want {
			t.Fatalf("after the event %d, %d saves are asked for", event, len(m.requests))
		}
	}
	<-m.requests
}

func TestServiceControls(t *testing.T) {
	for request, want := range map[svc.ChangeRequest]int{
		{Cmd: svc.PowerEvent, EventType: pbtAPMSuspend}:                 1,
		{Cmd: svc.PowerEvent, EventType: pbtAPMResumeAutomatic}:         0,
		{Cmd: svc.SessionChange, EventType: windows.WTS_SESSION_LOGOFF}: 1,
		{Cmd: svc.SessionChange, EventType: windows.WTS_SESSION_LOCK}:   0,
	} {
		synctest.Test(t, func(t *testing.T) {
			m := New(nil)
			m.Control(request)
			time.Sleep(time.Minute)
			if len(m.requests) != want {
				t.Errorf("%+v asks for %d saves", request, len(m.requests))
			}
		})
	}
}

// stateReader reads the execution state on the thread that waits for it.
type stateReader struct {
	context.Context
	state uintptr
}

func (r *stateReader) Done() <-chan struct{} {
	r.state, _, _ = setExecutionState.Call(esContinuous)
	return r.Context.Done()
}

func TestKeepAwake(t *testing.T) {
	ended, end := context.WithCancel(t.Context())
	end()
	reader := &stateReader{Context: ended}
	if err := keepAwake(reader); err != nil {
		t.Fatal(err)
	}
	if uint32(reader.state) != esContinuous|esSystemRequired {
		t.Errorf("the execution state is %#x", reader.state)
	}
}
