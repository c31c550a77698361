//go:build !unix

package harness

// CanProve is false: this system has no signals that stop and kill processes.
const CanProve = false

func (c *Child) reap() {}

// Kill does nothing on this system.
func (c *Child) Kill() {}

// Halt does nothing on this system.
func (c *Child) Halt() {}

// Resume does nothing on this system.
func (c *Child) Resume() {}

// Terminate does nothing on this system.
func (c *Child) Terminate() {}

// SameFilesystem always reports true on this system.
func SameFilesystem(string, string) bool { return true }
