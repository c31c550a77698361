package postgres

import (
	"context"
	"errors"
	"math"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgconn/ctxwatch"

	"comanda/store/wake"
)

// Another client's ticket arrives without a sequence number, and no claim takes it so. The poll for other commits has the
// schema's function admit_tickets number it. That takes the write lock and commits within one round trip.
// It sends a ticket that fails by its own fault to review, so an error that it returns is no single ticket's.

const (
	hasArrivals = `EXISTS (SELECT 1 FROM arrivals WHERE seq = 0)`
	sqlAdmit    = `SELECT admit_tickets()`

	// SQLFirstUnadmitted has the columns of SQLHeld, for the first arrival if that is not new and a process runs that
	// should have admitted it.
	SQLFirstUnadmitted = `SELECT 'ticket ' || ticket_id, place FROM (SELECT ticket_id, place FROM arrivals WHERE seq = 0 ORDER BY place LIMIT 1) AS first
	WHERE NOT EXISTS (SELECT 1 FROM outbox WHERE id = ticket_id AND created_at > now_ms() - 10000)
	AND EXISTS (SELECT 1 FROM heartbeats WHERE beat_at > now_ms() - 5000)`
)

// Admission is what one poll has admitted.
type Admission struct {
	Tickets int64
	Took    time.Duration
}

// ArrivalsKept is for how many sequence numbers a row of arrivals stays, as in the schema's function number_arrivals.
const ArrivalsKept = 100_000

// admittedAtOnce is the limit in the schema's function number_arrivals.
const admittedAtOnce = 500

// Full reports whether more tickets are likely to wait.
func (a Admission) Full() bool { return a.Tickets >= admittedAtOnce }

// admit admits the first arrivals. After an error the next poll tries again.
func (w *Writer) admit(ctx context.Context) {
	began := time.Now()
	all, err := w.Send(ctx, Statement{Text: sqlAdmit}, Statement{Text: sqlNewest})
	switch fault := FaultOf(err); {
	case err == nil:
		w.newest, w.admitFails = all[1].number(0), false
		w.Admitted = Admission{all[0].number(0), time.Since(began)}
		if w.Admitted.Tickets > 0 { // the bell may have been silent
			w.server.announceWork(w.server.name)
		}
	case fault != Busy && fault != Lost && !w.admitFails:
		w.admitFails = true
		w.server.config.Log.Error("tickets that other programs have inserted can't be taken up, and wait: run `comanda doctor`", "error", err)
	}
}

// The bell tells of another client's ticket at its commit. NOTIFY holds a lock of the whole server until its commit is
// synced, so transactions that all notify share no sync. The sequence arrivals_bell therefore counts the arrivals, and
// only the one that draws the number 1 notifies. A listener arms the bell by setting it to 0, and only after a rest
// without arrivals. So a busy application never notifies, and neither does one without a listener.
//
// The bell is only a hint. The polls go on beside it, and slow down only while probes show that notifications arrive.
// announceWork and sendProbe send comanda's own notifications.

const (
	sqlChannel = `SELECT ` + channelName
	// sqlArm arms the bell and returns 0, unless its count has passed $1. It then returns the count.
	sqlArm = `SELECT CASE WHEN last_value > $1 THEN last_value ELSE setval('arrivals_bell', 0) END FROM arrivals_bell`

	// The server must drop a listener that takes no more bytes, since its notifications would pile up. Arming need
	// not wait for the disk or a standby: a crash that undoes it also ends the session, and the next one arms again.
	listenerSession = `SET idle_session_timeout = 0; SET tcp_user_timeout = 30000; SET synchronous_commit = off`
)

const (
	// A poll with tickets is followed by a rest, so that a stream of them is admitted in batches. Above 500 tickets a
	// second each rest is longer than the one before.
	leastRest     = 10 * time.Millisecond
	restPerTicket = 2 * time.Millisecond

	// A session that has had no notification for probeAfter is probed, and is replaced if the probe does not arrive.
	probeAfter  = 5 * time.Second
	probeWithin = 3 * time.Second

	afterLostSession = time.Second
	afterFailure     = 5 * time.Second
	afterIdleFailure = time.Minute // more, while no ticket comes
)

// Listener is the one who polls for arrivals. All fields are required.
type Listener struct {
	Poll        func()                                   // asks for a poll, and does not block
	Offer       func(effectType string) (willClaim bool) // may take the place of a poll, and does not block
	Unheard     <-chan struct{}                          // a poll that Poll had not asked for has found tickets
	LongestRest time.Duration
	Working     *atomic.Bool // FollowBell keeps it true while notifications are known to arrive
}

// bell is a Listener's session.
type bell struct {
	Listener
	server  *Server
	conn    *Conn
	rung    bool      // since it was last armed
	rungFor string    // the type of the ticket that has rung it, if that is known
	heardAt time.Time // of the last notification of any kind
}

var errDeaf = errors.New("LISTEN is accepted, but no notification arrives: check the pooler or proxy in front of the database")

// FollowBell listens on a session of its own until ctx ends, and replaces one that is lost or deaf.
func (s *Server) FollowBell(ctx context.Context, l Listener) {
	logged := false
	for ctx.Err() == nil {
		b := s.newBell(l)
		err := b.follow(ctx)
		hasWorked := l.Working.Swap(false)
		_ = b.conn.Close()
		if hasWorked {
			l.Poll() // a notification may have been lost
			_ = wake.Sleep(ctx, afterLostSession)
			continue
		}
		refused := sqlState(err) != "" && FaultOf(err) != Lost
		isFault := ctx.Err() == nil && (refused || errors.Is(err, errDeaf))
		if isFault && !logged {
			logged = true
			s.config.Log.Warn("comanda can't listen for the tickets of other programs, so it finds them a little later, by polling", "error", err)
		}
		_ = wake.Sleep(ctx, afterFailure)
		select {
		case <-ctx.Done():
		case <-l.Unheard:
		case <-time.After(afterIdleFailure):
		}
	}
}

func (s *Server) newBell(l Listener) *bell {
	b := &bell{Listener: l, server: s, conn: s.newConn(listenerSession, connectWithin)}
	config := s.address.config.Copy()
	config.OnNotification = b.onNotification
	config.BuildContextWatcherHandler = func(c *pgconn.PgConn) ctxwatch.Handler { // a wait has no query to cancel
		return &pgconn.DeadlineContextWatcherHandler{Conn: c.Conn()}
	}
	b.conn.address.config = config
	return b
}

// onNotification is called by whichever method reads from the session.
func (b *bell) onNotification(_ *pgconn.PgConn, n *pgconn.Notification) {
	b.heardAt = time.Now()
	b.Working.Store(true)
	effectType, isArrival := strings.CutPrefix(n.Payload, arrivalPrefix)
	switch {
	case isArrival:
		b.rung = true
		b.rungFor = effectType
	case n.Payload == probePayload, n.Payload == b.server.name: // neither is news to this process
	default:
		b.Poll()
	}
}

// follow returns the error that has ended the session.
func (b *bell) follow(ctx context.Context) error {
	if err := b.listen(ctx); err != nil {
		return err
	}
	known := int64(math.MaxInt64) // the count before the last rest
	for {
		b.rung = false
		b.rungFor = ""
		answer, err := b.conn.one(ctx, sqlArm, known)
		if err != nil {
			return err
		}
		count := answer.number(0)
		b.Poll() // for the commits during the rest, which rang no bell
		if count == 0 {
			if err := b.wait(ctx); err != nil {
				return err
			}
			if !b.Offer(b.rungFor) {
				b.Poll()
			}
			known, count = 0, 1
		}
		rest := max(leastRest, restPerTicket*time.Duration(count-known))
		if err := wake.Sleep(ctx, min(rest, b.LongestRest)); err != nil {
			return err
		}
		known = count
	}
}

func (b *bell) listen(ctx context.Context) error {
	if err := b.conn.connect(ctx); err != nil {
		return err
	}
	channel, err := b.conn.script(ctx, sqlChannel)
	if err != nil {
		return err
	}
	_, err = b.conn.script(ctx, `LISTEN `+quoteName(channel.text(0)))
	return err
}

// wait returns when the bell has rung, or must be armed anew because a ticket has come without it.
func (b *bell) wait(ctx context.Context) error {
	waiting, stop := context.WithCancel(ctx)
	defer stop()
	go func() {
		select {
		case <-waiting.Done():
		case <-b.Unheard:
			stop()
		}
	}()
	for !b.rung && waiting.Err() == nil {
		var err error
		if silence := time.Since(b.heardAt); silence < probeAfter {
			err = b.receive(waiting, probeAfter-silence)
		} else {
			err = b.probe(ctx)
		}
		if err != nil {
			return err
		}
	}
	return ctx.Err()
}

// receive returns after one notification, after the time within, or when ctx ends. Only a lost session is an error.
func (b *bell) receive(ctx context.Context, within time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	err := b.conn.session.WaitForNotification(ctx)
	if ctx.Err() != nil {
		return nil
	}
	if err != nil {
		return lost(err)
	}
	return nil
}

// probe returns errDeaf unless a notification arrives. It is sent by another session, since a pooler may pass on those
// that come with a response and drop the rest.
func (b *bell) probe(ctx context.Context) error {
	before := b.heardAt
	isArmed, err := b.server.sendProbe(ctx)
	if err != nil {
		return err
	}
	if !isArmed { // the transaction that drew the number 1 was rolled back, or could not notify
		b.rung = true
	}
	if err := b.receive(ctx, probeWithin); err != nil {
		return err
	}
	if b.heardAt.Equal(before) {
		return errDeaf
	}
	return nil
}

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
	plainPayload  = "plain" // its sender must poll fast too, since it may be the only one to fold
)

const (
	channelName = `'comanda_' || 'outbox'::regclass::oid`
	// note_arrival has the same limit. So a probe is not sent while arrivals aren't, and the fast poll returns.
	sqlNotify = `SELECT pg_notify(` + channelName + `, $1) WHERE pg_notification_queue_usage() < 0.5`
	sqlArmed  = `SELECT last_value = 0 FROM arrivals_bell`
)

// announceWork follows each commit of work. The NOTIFY is a transaction of its own, on another session. So it can't delay
// or fail the commit, and it has nothing to sync while it holds the server's lock for notifications.
func (s *Server) announceWork(payload string) {
	now := s.config.Uptime()
	before := s.workedAt.Swap(now)
	othersPollFast := before != 0 && now-before < announceAfter.Milliseconds()
	if othersPollFast {
		return
	}
	s.running.Go(func() { // Close waits for it, since a command ends right after its commit
		_, _ = s.aside.first(context.Background(), Statement{sqlNotify, []any{payload}}) // after an error the slow poll finds the work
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
