//go:build !linux

package harness

import "syscall"

// ProcAttr returns nil: only Linux can kill a child when its parent dies.
func ProcAttr() *syscall.SysProcAttr { return nil }
