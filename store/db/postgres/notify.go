package postgres

import (
	"context"
	"time"
)

// Work is a commit that takes a sequence number: an order, a new ticket, a claim, an outcome, a person's act. Housekeeping,
// such as the note of a relay's pass, takes none. A process polls fast until it has seen no work for IdleAfter. So only
// the first work after a pause must be announced, and a busy comanda sends no notification.

// IdleAfter is how long a process keeps its fast poll after it has seen work.
const IdleAfter = 10 * time.Second

// announceAfter is the shortest pause after which a process announces its work. Before that, the others still poll fast
// because of its previous commit.
const announceAfter = IdleAfter / 2

// The payloads on the channel. Any other is the name of a process that announces work.
const (
	arrivalPrefix = "ticket:" // of the schema's function note_arrival; the ticket's type follows
	probePayload  = "probe"
)

const (
	channelName = `'comanda_' || 'outbox'::regclass::oid`
	// note_arrival has the same limit. So a probe is not sent while arrivals aren't, and the fast poll returns.
	sqlNotify = `SELECT pg_notify(` + channelName + `, $1) WHERE pg_notification_queue_usage() < 0.5`
	sqlArmed  = `SELECT last_value = 0 FROM arrivals_bell`
)

// announceWork follows each commit of work. The NOTIFY is a transaction of its own, on another session. So it can't delay
// or fail the commit, and it has nothing to sync while it holds the server's lock for notifications.
func (w *Writer) announceWork() {
	s := w.server
	now := s.config.Uptime()
	othersPollFast := w.workedAt != 0 && now-w.workedAt < announceAfter.Milliseconds()
	w.workedAt = now
	if othersPollFast {
		return
	}
	s.running.Go(func() { // Close waits for it, since a command ends right after its commit
		_, _ = s.aside.first(context.Background(), Statement{sqlNotify, []any{s.name}}) // after an error the slow poll finds the work
	})
}

// sendProbe notifies all listeners, and reports whether the bell is armed.
func (s *Server) sendProbe(ctx context.Context) (isArmed bool, err error) {
	all, err := s.aside.first(ctx, Statement{Text: sqlArmed}, Statement{sqlNotify, []any{probePayload}})
	if err != nil {
		return false, err
	}
	return all[0].number(0) == 1, nil
}
