package harness

import "syscall"

// ProcAttr has the kernel kill a child when this process dies.
func ProcAttr() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} }
