package machine

import (
	"errors"
	"sync"
	"time"
)

// bootTakes is how long a box has been up when its first process can start.
const bootTakes = 30 * time.Second

// clocks are a box's wall clock, which keeps its error over a power cut, and its boot clock.
type clocks struct {
	mu             sync.Mutex
	ahead          time.Duration
	unsynchronised bool
	hidden         bool // the system does not say whether it is synchronised
	bootID         string
	booted         time.Time
}

func (c *clocks) boot(id string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.bootID, c.booted = id, time.Now().Add(-bootTakes)
}

// Now reads the wall clock.
func (c *clocks) Now() time.Time { return time.Now().Add(c.ClockError()) }

// ClockError is how far the wall clock is ahead of the true time.
func (c *clocks) ClockError() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.ahead
}

// AwaitClock sets the wall clock forward, or back if d is negative.
func (c *clocks) StepClock(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ahead += d
}

// Boot is the box's db.BootClock.
func (c *clocks) Boot() (id string, ms int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.bootID, time.Since(c.booted).Milliseconds()
}

// Synchronised reports what the box believes of its wall clock.
func (c *clocks) Synchronised() (bool, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.hidden {
		return false, errors.New("this system can't tell")
	}
	return !c.unsynchronised, nil
}

// HideSynchronised makes Synchronised fail from now on, as it does on systems other than Linux.
func (c *clocks) HideSynchronised() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.hidden = true
}

// SetSynchronised sets that belief. It does not move the clock.
func (c *clocks) SetSynchronised(yes bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.unsynchronised = !yes
}
