//go:build !linux

package pglab

import (
	"os"
	"syscall"
	"time"
)

// No server is started on other systems: see Programs. The proxy works.

func detached() *syscall.SysProcAttr     { return nil }
func unprivileged() *syscall.SysProcAttr { return nil }
func killChildren(*os.Process)           {}
func releaseMemory(string)               {}

func newAlarm() (sleep func(time.Duration), release func()) { return time.Sleep, func() {} }
