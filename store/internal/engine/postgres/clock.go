package postgres

import (
	"context"
	"sync"
	"time"
)

// clock is the database's clock, carried on between two readings by this machine's monotonic one. All processes share
// it, so an age that began on one machine can be proven on another. Its name stands for a boot: it changes when the
// clock is seen to jump, and then no earlier age is proven.
type clock struct {
	uptime func() int64

	mu     sync.Mutex
	name   string
	offset int64 // of the database's clock from uptime, in milliseconds
	slack  int64 // how far offset may be wrong
	last   int64 // the latest time that was told
}

// jumpMS is the least difference between the two clocks that counts as a jump.
const jumpMS = 2000

// The newest commit shows a clock that was set back while no process ran.
const (
	sqlClock  = `SELECT clock, now_ms(), (SELECT at FROM commits WHERE id > named_after ORDER BY id DESC LIMIT 1) FROM server_state WHERE id = 1`
	sqlRename = `UPDATE server_state SET clock = DEFAULT, named_after = (` + sqlNewest + `) WHERE clock = $1`
)

// Boot returns the clock's name and its time in Unix milliseconds. Under one name it never goes back.
func (s *Server) Boot() (name string, ms int64) {
	c := &s.clock
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last = max(c.last, c.uptime()+c.offset)
	return c.name, c.last
}

// Now is the database's time.
func (s *Server) Now() time.Time {
	_, ms := s.Boot()
	return time.UnixMilli(ms)
}

func (s *Server) readClock(ctx context.Context) error {
	before := s.clock.uptime()
	r, err := s.aside.one(ctx, sqlClock)
	if err != nil {
		return err
	}
	if name, now := r.text(0), r.number(1); now < r.number(2)-jumpMS || !s.clock.follow(name, now, before) {
		if _, err := s.aside.one(ctx, sqlRename, name); err != nil {
			return err
		}
		return s.readClock(ctx)
	}
	return nil
}

// follow takes a reading that was asked for at the uptime before. It reports false if the clock has jumped under its name.
func (c *clock) follow(name string, now, before int64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	slack := (c.uptime() - before) / 2
	offset := now - before - slack
	switch apart := max(offset-c.offset, c.offset-offset); {
	case name != c.name:
		c.name, c.last = name, 0
	case apart > jumpMS+slack+c.slack:
		return false
	case slack > c.slack && apart <= slack: // a slow answer says nothing new
		return true
	}
	c.offset, c.slack = offset, slack
	return true
}
