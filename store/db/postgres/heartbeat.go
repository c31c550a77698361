package postgres

import (
	"cmp"
	"context"
	"errors"
	"os"
	"slices"
	"sync"
	"syscall"

	"comanda/store/platform"
	"comanda/store/wake"
)

// A process lives while it has a row in heartbeats. It makes the row's number grow, and another process removes a row
// whose number it has seen stand still. A wrong verdict costs only time: settlements name their claim's token, and the
// next beat brings the row back. A session's advisory lock would not do, since it outlives a cut cable by hours.

// missedBeats is how many readings in a row must find the same number.
const missedBeats = 8

type hearts struct {
	mu   sync.Mutex      // held during a beat
	own  map[string]bool // holders in this process
	seen map[string]heart

	onDeath func()
}

type heart struct {
	beats  int64
	missed int
}

const (
	sqlBeat = `INSERT INTO heartbeats (holder, machine, pid, beats, beat_at, seen_commit) VALUES ($1, $2, $3, 0, now_ms(), $4)
	ON CONFLICT (holder) DO UPDATE SET beats = heartbeats.beats + 1, beat_at = excluded.beat_at, seen_commit = excluded.seen_commit`
	sqlHearts = `SELECT holder, beats FROM heartbeats`
	sqlHeart  = `SELECT machine, pid, now_ms() - beat_at FROM heartbeats WHERE holder = $1`
	// Until a promotion has been judged, a process that has gone is evidence: it can't confirm its commits.
	sqlDepart = `DELETE FROM heartbeats WHERE holder = $1
	AND split_part(timeline(), ' ', 1) = (SELECT split_part(timeline, ' ', 1) FROM server_state WHERE id = 1)`
)

func (s *Server) beatOf(holder string) Statement {
	return Statement{sqlBeat, []any{holder, processTable(), os.Getpid(), s.seenCommit.Load()}}
}

// OnDeath has fn called when the heartbeat of another process has ended. fn must be quick.
func (s *Server) OnDeath(fn func()) {
	s.hearts.mu.Lock()
	defer s.hearts.mu.Unlock()
	s.hearts.onDeath = fn
}

// Arrive shows from now on that a holder lives.
func (s *Server) Arrive(ctx context.Context, holder string) error {
	s.hearts.mu.Lock()
	defer s.hearts.mu.Unlock()
	_, err := s.aside.first(ctx, s.beatOf(holder))
	if err == nil {
		s.hearts.own[holder] = true
		s.noteStandby(ctx)
	}
	return err
}

// Depart undoes Arrive. If the server is away, the others see the heartbeat end.
func (s *Server) Depart(holder string) {
	s.hearts.mu.Lock()
	defer s.hearts.mu.Unlock()
	delete(s.hearts.own, holder)
	delete(s.hearts.seen, holder)
	_, _ = s.aside.one(context.Background(), sqlDepart, holder)
}

// Lives reports whether a holder counts as alive. The end of a process on this machine is known at once. A command has
// no time to watch, and goes by the age of the last beat.
func (s *Server) Lives(holder string) (bool, error) {
	if holder == "by hand" { // another client has no heartbeat, and keeps its claim for the whole lease
		return true, nil
	}
	all, err := s.aside.first(context.Background(), Statement{sqlHeart, []any{holder}})
	if err != nil {
		return false, err
	}
	switch r := all[0]; {
	case len(r.rows) == 0, r.text(0) != "" && r.text(0) == processTable() && ended(int(r.number(1))):
		return false, nil
	default:
		return s.config.Serves || r.number(2) < missedBeats*s.config.Heartbeat.Milliseconds(), nil
	}
}

// processTable names the set of processes whose ids this one can check, or is "".
var processTable = sync.OnceValue(platform.PIDNamespace)

func ended(pid int) bool {
	p, err := os.FindProcess(pid)
	if err != nil {
		return false
	}
	defer p.Release()
	return errors.Is(p.Signal(syscall.Signal(0)), os.ErrProcessDone)
}

func (s *Server) keepBeating(ctx context.Context) {
	const beatsBetweenUpgradeChecks, beatsBetweenStandbyChecks = 60, 10
	for beat := 1; wake.Sleep(ctx, s.config.Heartbeat) == nil; beat++ {
		if err := s.refresh(ctx); err != nil { // writes report a server that is away
			continue
		}
		if beat%beatsBetweenUpgradeChecks == 0 {
			s.followUpgrade(ctx)
		}
		if beat%beatsBetweenStandbyChecks == 0 {
			s.noteStandby(ctx)
		}
		s.retryLogin(ctx)
	}
}

// refresh beats once, and reads the other heartbeats, the known damage, the sizes of the tables and the clock.
func (s *Server) refresh(ctx context.Context) error {
	h := &s.hearts
	h.mu.Lock()
	defer h.mu.Unlock()
	before := h.seen
	h.seen = map[string]heart{} // after a failed reading the count begins anew: the others could not beat either
	if err := s.aside.connect(ctx); err != nil {
		return err
	}
	ask := []Statement{{Text: sqlDamage}, {Text: sqlHearts}, {Text: sqlNewest}}
	for holder := range h.own {
		ask = append(ask, s.beatOf(holder))
	}
	known := s.damage.Load()
	all, err := s.aside.Send(ctx, ask...)
	if err != nil {
		return err
	}
	s.damage.CompareAndSwap(known, damageIn(all[0])) // a reading under the write lock may be newer
	s.logLoss()
	for _, row := range all[1].rows {
		holder, now := row[0].(string), heart{beats: row[1].(int64)}
		if was, seen := before[holder]; seen && was.beats == now.beats {
			now.missed = was.missed + 1
		}
		h.seen[holder] = now
		if now.missed >= missedBeats && s.config.Serves {
			if _, err := s.aside.one(ctx, sqlDepart+` AND beats = $2`, holder, now.beats); err != nil {
				return err
			}
			h.onDeath()
		}
	}
	for holder := range before {
		if _, there := h.seen[holder]; !there { // it has stopped, or another process has found it dead
			h.onDeath()
		}
	}
	s.watchSizes(ctx, all[2].number(0))
	return s.readClock(ctx)
}

// These notes stand in for those of a relay's lock file. Without them a crash would be charged to its whole claim, and
// five kills in a row would send a healthy ticket to review.
const (
	sqlNoteBegun = `INSERT INTO begun_tickets (ticket_id, holder) VALUES ($1, $2) ON CONFLICT (ticket_id) DO UPDATE SET holder = excluded.holder`
	sqlNoteEnded = `DELETE FROM begun_tickets WHERE ticket_id = $1 AND holder = $2`
	sqlBegunBy   = `SELECT ticket_id FROM begun_tickets WHERE holder = $1 AND ticket_id > 0 ORDER BY ticket_id`
	sqlTakeMarks = `DELETE FROM begun_tickets WHERE ticket_id < 0 RETURNING -ticket_id`
)

// NoteBegun notes that a holder runs the code of a ticket's effect, until end is called. It needs no write lock and no sync.
func (s *Server) NoteBegun(holder string, ticket int64) (end func(), err error) {
	write := func(text string) error {
		n := &note{Statement: Statement{text, []any{ticket, holder}}}
		s.notes.Do(n, s.writeNotes)
		return n.err
	}
	return func() { _ = write(sqlNoteEnded) }, write(sqlNoteBegun) // a stale note costs the ticket one charge at most
}

type note struct {
	Statement
	err error
}

// writeNotes goes by ticket, so that two processes can't wait for each other's rows.
func (s *Server) writeNotes(notes []*note) {
	slices.SortStableFunc(notes, func(a, b *note) int { return cmp.Compare(a.Args[0].(int64), b.Args[0].(int64)) })
	var all []Statement
	for _, n := range notes {
		all = append(all, n.Statement)
	}
	_, err := s.aside.first(context.Background(), all...)
	for _, n := range notes {
		n.err = err
	}
}

// BegunBy returns the tickets that a holder has begun and not ended, or none if that can't be read.
func (s *Server) BegunBy(holder string) (tickets []int64) {
	r, _ := s.aside.one(context.Background(), sqlBegunBy, holder)
	for _, row := range r.rows {
		tickets = append(tickets, row[0].(int64))
	}
	return tickets
}

// TakeMarks removes the notes with a negative number, which name no ticket, and returns them without their sign.
func (s *Server) TakeMarks(ctx context.Context) (marks []int64) {
	r, _ := s.aside.one(ctx, sqlTakeMarks)
	for _, row := range r.rows {
		marks = append(marks, row[0].(int64))
	}
	return marks
}
