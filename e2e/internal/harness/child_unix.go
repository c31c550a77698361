//go:build unix

package harness

import "syscall"

// CanProve tells whether this system can stop and kill processes as the proofs do.
const CanProve = true

// reap waits for the child's end and reports each stop on c.stopped.
func (c *Child) reap() {
	for {
		var status syscall.WaitStatus
		_, err := syscall.Wait4(c.PID, &status, syscall.WUNTRACED, nil)
		switch {
		case err == syscall.EINTR:
		case err == nil && status.Stopped():
			select {
			case c.stopped <- struct{}{}:
			default: // the channel is full of unread stops
			}
		default:
			c.Mu.Lock()
			c.ended = true
			c.Killed = err == nil && status.Signaled() && status.Signal() == syscall.SIGKILL
			c.Code = status.ExitStatus()
			c.Mu.Unlock()
			return
		}
	}
}

// send signals the child unless it was reaped, since another process may have its pid by then.
func (c *Child) send(sig syscall.Signal) {
	c.Mu.Lock()
	defer c.Mu.Unlock()
	if !c.ended {
		_ = syscall.Kill(c.PID, sig) // it can only fail because the child is gone
	}
}

// Kill sends SIGKILL, and marks the child's end as expected.
func (c *Child) Kill() { c.ExpectEnd(); c.send(syscall.SIGKILL) }

// Halt sends SIGSTOP.
func (c *Child) Halt() { c.send(syscall.SIGSTOP) }

// Resume sends SIGCONT.
func (c *Child) Resume() { c.send(syscall.SIGCONT) }

// Terminate sends SIGTERM.
func (c *Child) Terminate() { c.send(syscall.SIGTERM) }

// SameFilesystem reports whether two directories lie on the same one.
func SameFilesystem(a, b string) bool {
	var one, other syscall.Stat_t
	if syscall.Stat(a, &one) != nil || syscall.Stat(b, &other) != nil {
		return false
	}
	return one.Dev == other.Dev
}
