//go:build unix

package outboxtest

import "syscall"

// Halt stops the child until Resume.
func (c *Child) Halt() { NoError(c.t, c.Cmd.Process.Signal(syscall.SIGSTOP)) }

// Resume continues a halted child.
func (c *Child) Resume() { NoError(c.t, c.Cmd.Process.Signal(syscall.SIGCONT)) }

// SetUmask sets the umask of the calling process, which should be a child.
func SetUmask(mask int) { syscall.Umask(mask) }
