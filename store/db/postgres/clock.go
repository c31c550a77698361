package postgres

import (
	"context"
	"errors"
	"sync"
	"time"
)

// clock is the database's clock, carried on between two readings by this machine's monotonic one. All processes share
// it, so an age that began on one machine can be proven on another. Its name stands for a boot: it changes when the
// clock is seen to jump, and then no earlier age is proven.
type clock struct {
	uptime func() int64

	reading sync.Mutex // so that an older reading never follows a newer one

	mu     sync.Mutex
	name   string
	named  int64 // the time at which it got its name
	offset int64 // of the database's clock from uptime, in milliseconds
	slack  int64 // how far offset may be wrong
	last   int64 // the latest time that was told
}

// JumpMS is the least difference between two readings of the clock that counts as a jump.
const JumpMS = 2000

// The newest commit shows a clock that was set back while no process ran.
const (
	sqlClock = `SELECT clock, named_at, now_ms(), greatest(named_at, (SELECT at FROM commits WHERE id > named_after ORDER BY id DESC LIMIT 1))
	FROM server_state WHERE id = 1`
	sqlRename = `UPDATE server_state SET clock = DEFAULT, named_at = DEFAULT, named_after = (` + sqlNewest + `) WHERE clock = $1`
)

// SQLClockSinceCreation reads when the tables were made. It has no row if the clock has jumped since.
const SQLClockSinceCreation = `SELECT named_at FROM server_state WHERE id = 1 AND named_after = 0`

// Boot returns the clock's name and the milliseconds since it got it. Under one name it never goes back.
func (s *Server) Boot() (name string, ms int64) {
	name, named, now := s.clock.read()
	return name, now - named
}

// Now is the database's time.
func (s *Server) Now() time.Time {
	_, _, now := s.clock.read()
	return time.UnixMilli(now)
}

func (c *clock) read() (name string, named, now int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last = max(c.last, c.uptime()+c.offset)
	return c.name, c.named, c.last
}

func (s *Server) readClock(ctx context.Context) error {
	s.clock.reading.Lock()
	defer s.clock.reading.Unlock()
	for range 3 {
		before, asked := s.clock.uptime(), time.Now()
		all, err := s.aside.first(ctx, Statement{Text: sqlClock})
		if err != nil {
			return err
		}
		s.noteRoundTrip(time.Since(asked))
		r := all[0]
		if now := r.number(2); now >= r.number(3)-JumpMS && s.clock.follow(r.text(0), r.number(1), now, before) {
			return nil
		}
		if _, err := s.aside.one(ctx, sqlRename, r.text(0)); err != nil {
			return err
		}
	}
	return failure{errors.New("the database's clock can't be followed: check the server's time, and that the table server_state has its row"), Sick}
}

// followName reads the clock if another process has renamed it since the last heartbeat.
func (s *Server) followName(ctx context.Context, name string) error {
	if known, _ := s.Boot(); known == name {
		return nil
	}
	return s.readClock(ctx)
}

// follow takes a reading that was asked for at the uptime before. It reports false if the clock has jumped under its name.
func (c *clock) follow(name string, named, now, before int64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	slack := (c.uptime() - before) / 2
	offset := now - before - slack
	switch apart := max(offset-c.offset, c.offset-offset); {
	case name != c.name:
		c.name, c.named, c.last = name, named, named
	case apart > JumpMS+slack+c.slack:
		return false
	case slack > c.slack && apart <= slack: // a slow answer says nothing new
		return true
	}
	c.offset, c.slack = offset, slack
	return true
}

// A server is near if one of the last readings of its clock took less than nearTrip. A busy machine makes the others slower.
const (
	nearTrip     = time.Millisecond
	nearReadings = 30
)

func (s *Server) noteRoundTrip(took time.Duration) {
	if took < nearTrip {
		s.nearFor.Store(nearReadings)
	} else {
		s.nearFor.Add(-1)
	}
}

// IsNear reports whether a round trip costs less than a statement that is rehearsed.
func (s *Server) IsNear() bool { return s.nearFor.Load() > 0 }
