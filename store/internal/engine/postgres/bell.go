package postgres

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgconn/ctxwatch"

	"comanda/store/wake"
)

// The bell tells of another client's ticket at its commit. NOTIFY holds a lock of the whole server until its commit is
// synced, so transactions that all notify share no sync. The sequence arrivals_bell therefore counts the arrivals, and
// only the one that draws the number 1 notifies. A listener arms the bell by setting it to 0, and only after a rest
// without arrivals. So a busy application never notifies, and neither does one without a listener.
//
// The bell is only a hint, and the polls keep their pace beside it.

const (
	sqlChannel = `SELECT 'comanda_' || 'outbox'::regclass::oid`
	// sqlArm arms the bell and returns 0, unless its count has passed $1. It then returns the count.
	sqlArm = `SELECT CASE WHEN last_value > $1 THEN last_value ELSE setval('arrivals_bell', 0) END FROM arrivals_bell`

	// The server must drop a listener that takes no more bytes, since its notifications would pile up.
	listenerSession = `SET idle_session_timeout = 0; SET tcp_user_timeout = 30000`
)

const (
	// A poll with tickets is followed by a rest, so that a stream of them is admitted in batches. Above 500 tickets a
	// second each rest is longer than the one before.
	leastRest     = 10 * time.Millisecond
	restPerTicket = 2 * time.Millisecond

	// mostUnheard is how many polls in a row may find tickets unannounced before the session is replaced. One proves
	// nothing: the transaction that drew the number 1 may have been rolled back.
	mostUnheard = 3

	afterLostSession = time.Second
	afterFailure     = 5 * time.Second
)

// Listener is the one who polls for arrivals. All fields are required.
type Listener struct {
	Poll        func()          // asks for a poll, and does not block
	Unheard     <-chan struct{} // a poll that Poll had not asked for has found tickets
	LongestRest time.Duration
}

// bell is a Listener's session.
type bell struct {
	Listener
	conn    *Conn
	armed   bool // this session has armed the bell
	rung    bool // since it was last armed
	unheard int  // polls since the last notification
}

var errDeaf = errors.New("no notification arrives")

// FollowBell listens on a session of its own until ctx ends, and replaces one that is lost or deaf.
func (s *Server) FollowBell(ctx context.Context, l Listener) {
	logged := false
	for ctx.Err() == nil {
		b := s.newBell(l)
		err := b.follow(ctx)
		_ = b.conn.Close()
		if b.armed && !errors.Is(err, errDeaf) {
			_ = wake.Sleep(ctx, afterLostSession)
			continue
		}
		refused := sqlState(err) != "" && FaultOf(err) != Lost
		if refused && !logged {
			logged = true
			s.config.Log.Warn("comanda can't listen for the tickets of other programs, so it finds them a little later, by polling", "error", err)
		}
		_ = wake.Sleep(ctx, afterFailure)
		select { // an idle server does not try again
		case <-ctx.Done():
		case <-l.Unheard:
		}
	}
}

func (s *Server) newBell(l Listener) *bell {
	b := &bell{Listener: l, conn: s.newConn(listenerSession, connectWithin)}
	config := s.address.config.Copy()
	config.OnNotification = func(*pgconn.PgConn, *pgconn.Notification) { b.rung, b.unheard = true, 0 }
	config.BuildContextWatcherHandler = func(c *pgconn.PgConn) ctxwatch.Handler { // a wait has no query to cancel
		return &pgconn.DeadlineContextWatcherHandler{Conn: c.Conn()}
	}
	b.conn.address.config = config
	return b
}

// follow returns the error that has ended the session.
func (b *bell) follow(ctx context.Context) error {
	if err := b.listen(ctx); err != nil {
		return err
	}
	known := int64(math.MaxInt64) // the count before the last rest
	for {
		b.rung = false
		answer, err := b.conn.one(ctx, sqlArm, known)
		if err != nil {
			return err
		}
		count := answer.number(0)
		b.Poll() // for the commits during the rest, which rang no bell
		if count == 0 {
			b.armed = true
			if err := b.wait(ctx); err != nil {
				return err
			}
			b.Poll()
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

// wait returns when the bell has rung, or a poll has found tickets without it. The bell is then armed anew, and that
// round trip also finds out whether the session is dead.
func (b *bell) wait(ctx context.Context) error {
	if b.rung {
		return nil
	}
	waiting, stop := context.WithCancel(ctx)
	defer stop()
	go func() {
		select {
		case <-waiting.Done():
		case <-b.Unheard:
			stop()
		}
	}()
	err := b.conn.session.WaitForNotification(waiting)
	if err == nil {
		return nil
	}
	if waiting.Err() == nil {
		return lost(err)
	}
	b.unheard++
	if b.unheard == mostUnheard {
		return errDeaf
	}
	return ctx.Err()
}
