package outboxtest

import "golang.org/x/sys/windows"

// Halt stops the child until Resume.
func (c *Child) Halt() { c.control("NtSuspendProcess") }

// Resume continues a halted child.
func (c *Child) Resume() { c.control("NtResumeProcess") }

func (c *Child) control(call string) {
	process, err := windows.OpenProcess(windows.PROCESS_SUSPEND_RESUME, false, uint32(c.Cmd.Process.Pid))
	NoError(c.t, err)
	defer windows.CloseHandle(process)
	status, _, _ := windows.NewLazySystemDLL("ntdll.dll").NewProc(call).Call(uintptr(process))
	if windows.NTStatus(status) != windows.STATUS_SUCCESS {
		c.t.Fatalf("%s: %v", call, windows.NTStatus(status))
	}
}

// SetUmask does nothing, since Windows has no umask.
func SetUmask(int) {}
