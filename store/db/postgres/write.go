package postgres

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"comanda/schema/translate"
)

// Writer is the connection on which a process writes. One goroutine uses it at a time.
type Writer struct {
	*Conn
	server *Server
	newest int64 // the last id in commits that was read, at the latest when this transaction began
	own    int64 // how many rows of commits are this process's
	away   bool  // see logOutage

	Timeline Timeline // of the open transaction
	recorded Timeline // of the commit before it
	witness

	Admitted Admission // by the last call of Others
	Sequence int64     // the last sequence number taken, as Others has last read it

	othersPlain, othersUnfolded int64 // how often Others has found new plain commits of other processes, and how many it last found

	admitFails   bool // and the log says so
	acknowledged []commit
	compared     *pgconn.PgConn // the session on which they were last looked for
	intact       []string       // the numbers of the timelines since this process last missed a commit

	backend      string // the session's sqlBackend
	found        string // all that Begin has last read, as one text
	standing     string // the same once optimistic transactions are allowed; "" after the next Begin, or if a batch has found it changed
	checkedTexts map[checkedStatement]string
}

// A role's synchronous_commit is overruled, unless it is stricter.
const durableCommits = `SELECT set_config('synchronous_commit', CASE current_setting('synchronous_commit') WHEN 'remote_apply' THEN 'remote_apply' ELSE 'on' END, false)`

// retryPause lies between two tries to reach a server that is away.
const retryPause = 100 * time.Millisecond

// writerSession has the limits of the write lock. A process that is stopped, or cut off, loses it after 2 s, before the
// others give up.
const writerSession = `SET idle_in_transaction_session_timeout = '2s'; SET tcp_user_timeout = 4000;
	SET tcp_keepalives_idle = 2; SET tcp_keepalives_interval = 1; SET statement_timeout = 0`

func (s *Server) newWriter() *Writer {
	settings := fmt.Sprintf(`%s; %s; %s; SET lock_timeout = %d`, byIndex, durableCommits, writerSession, max(1, s.config.BusyTimeout.Milliseconds()))
	w := &Writer{Conn: s.newConn(settings, s.writeTimeout()), server: s, checkedTexts: map[checkedStatement]string{}}
	w.onLost = w.noteSessionEnd
	return w
}

// writeTimeout is how long the answer to a write may take, its wait for the lock or for a standby included.
func (s *Server) writeTimeout() time.Duration { return s.config.BusyTimeout + 5*time.Second }

// The lock has a statement of its own, since one that waits reads other rows as they were before it waited. The shorter
// limit is for rows and keys that another client's open transaction holds: all writers wait meanwhile.
const (
	// SQLLock takes the write lock alone. Programs of older schemas wait for the row of writer, and then find their version gone.
	SQLLock        = sqlVersions + ` AND comanda_write_lock() FOR UPDATE`
	sqlNewest      = `SELECT max(id) FROM commits`
	sqlWaitForRows = `set_config('lock_timeout', '20ms', true)`
	sqlLocked      = `SELECT (` + sqlNewest + `), ` + sqlWaitForRows + `, ` + sqlBackend
	sqlSettings    = settingsBefore + ownSession + settingsAfter
	ownSession     = `current_setting('comanda.session', true)`
	settingsBefore = `SELECT ` + sqlSyncs + `, `
	settingsAfter  = `, clock, timeline, timeline() FROM server_state WHERE id = 1`
	// Around the name of the Writer's session, these two give Writer.found.
	standingBefore = `concat((SELECT v FROM (` + sqlVersions + `) AS v), (SELECT s FROM (` + settingsBefore
	standingAfter  = settingsAfter + `) AS s), (SELECT t FROM (` + sqlDamage + `) AS t))`
	// The sequence is appended to, not updated: beside a long pg_dump every commit would walk all versions of one row.
	sqlAppend = `INSERT INTO commits (id, seq, token) SELECT id + 1, coalesce($1, seq), $2 FROM commits ORDER BY id DESC LIMIT 1 RETURNING id`
	sqlFind   = `SELECT id FROM commits WHERE id > $1 AND token = $2 ORDER BY id LIMIT 1`
)

// The poll reads the newest commit, and the plain commits that are not part of the sequence yet. It folds those at most every
// 500 ms over all processes, since all plain work waits meanwhile.
const (
	foldIsDue = `plain.seq IS NOT NULL AND abs(now_ms() - commits.at) >= 500`
	sqlWatch  = `SELECT id, coalesce(commits.token, commits.at), (SELECT timeline FROM server_state WHERE id = 1), timeline(),
	(` + hasArrivals + ` OR ` + foldIsDue + `) AND has_table_privilege('arrivals', 'UPDATE'), greatest(commits.seq, plain.seq), plain.seq, plain.token,
	(SELECT count(*) FROM comanda_plain_commits WHERE seq > commits.seq AND token + 0 NOT BETWEEN $1 AND $2)
	FROM commits LEFT JOIN LATERAL (SELECT seq, token FROM comanda_plain_commits WHERE seq > commits.seq AND names IS NOT NULL
		ORDER BY seq DESC LIMIT 1) AS plain ON true WHERE id = (` + sqlNewest + `)`
)

// SQLWaitForTables lengthens the open transaction's wait to just above the second after which the server looks for a
// deadlock, and has autovacuum give way.
const SQLWaitForTables = `SELECT set_config('lock_timeout', '1200ms', true)`

// Begin takes the write lock. On a new session it first records the acknowledged commits that the database has lost.
func (w *Writer) Begin(ctx context.Context) (Versions, error) {
	w.standing, w.keepLines = "", true
	all, err := w.first(ctx, Statement{Text: `BEGIN`}, Statement{Text: SQLLock}, Statement{Text: sqlSettings}, Statement{Text: sqlDamage}, Statement{Text: sqlLocked})
	w.keepLines = false
	w.logOutage(err)
	switch {
	case FaultOf(err) == Away:
		time.Sleep(retryPause)
	case err != nil:
	case all[2].text(1) != w.name: // its settings are another client's
		_ = w.Close()
		err = w.address.pooled(Away)
	case len(all[1].rows) == 0:
		err = failure{fmt.Errorf("the row of the table writer is gone from %s, so writes can't be ordered: restore the database", w.server), Sick}
	case all[2].number(0) == 0 && w.server.mustSync():
		err = failure{fmt.Errorf("%s %s", w.server, adviceSyncs), Sick}
	case w.mustCompare():
		if err = w.recordLoss(ctx); err == nil {
			w.server.followUpgrade(ctx)
			return w.Begin(ctx)
		}
	default:
		err = w.server.followName(ctx, all[2].text(2))
	}
	if err != nil {
		w.Rollback()
		w.endStalled(ctx, err)
		return Versions{}, err
	}
	w.compared, w.changed, w.newest = w.session, false, all[4].number(0)
	w.backend = all[4].text(2)
	w.recorded, w.Timeline = Timeline(all[2].text(3)), Timeline(all[2].text(4))
	if !w.KeptCommitsSince(w.Timeline) {
		w.intact = append(w.intact, w.Timeline.number())
	}
	if wait, err := w.judgeTimeline(ctx); err != nil {
		w.Rollback()
		return Versions{}, err
	} else if wait {
		w.Rollback()
		w.server.confirmIntact(ctx, w.Timeline)
		time.Sleep(retryPause)
		return w.Begin(ctx)
	}
	w.server.damage.Store(damageIn(all[3]))
	w.server.logLoss()
	w.found = all[1].lines[0] + all[2].lines[0] + all[3].lines[0]
	return versionsIn(all[1]), nil
}

// A session that waits for the rest of a batch, or for room for its results, is not idle, so none of the server's timeouts ends it.
// A move's COPY waits in the same way.
const sqlEndStalled = `SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE pid IN (SELECT pid FROM pg_locks
		WHERE locktype = 'advisory' AND classid = ` + lockClass + ` AND objid = 'writer'::regclass AND objsubid = 2 AND granted)
	AND datname = current_database() AND usename = session_user AND application_name IN ('comanda', current_setting('application_name'))
	AND state = 'active' AND wait_event IN ('ClientRead', 'ClientWrite') AND query_start < now() - interval '500ms' AND query NOT LIKE 'COPY %'`

// lockClass is the first key of the write lock, as in the schema's function comanda_write_lock.
const lockClass = `1668246881`

// endStalled follows a wait for the lock in vain. It ends the sessions of other comandas that have the lock and only a part
// of their batch. Such a process finds out by its token that nothing was written.
func (w *Writer) endStalled(ctx context.Context, err error) {
	if FaultOf(err) != Busy {
		return
	}
	if ended, _ := w.one(ctx, sqlEndStalled); ended.number(0) > 0 { // the next wait tries again
		w.server.config.Log.Warn("another comanda had stalled while it held the write lock, so its session was ended")
	}
}

// logOutage logs the beginning and the end of a time without a connection.
func (w *Writer) logOutage(err error) {
	switch log := w.server.config.Log; {
	case err == nil && w.away:
		w.away = false
		log.Info("the database is back")
	case err != nil && !w.away && FaultOf(err) == Away:
		w.away = true
		log.Error("the database is out of reach; orders are refused until it is back", "error", err)
	}
}

// Commit ends the transaction. seq is its last sequence number, or nil if it took none.
// After an error nothing was written, unless its kind is Unknown.
func (w *Writer) Commit(ctx context.Context, seq *int64, counts Counts) error {
	if !w.changed && seq == nil {
		_, err := w.commit(ctx)
		if errors.Is(err, errSilent) { // another try would wait as long
			return failure{err, Away}
		}
		if err == nil {
			w.permitPlainWork()
		}
		return err
	}
	c := commit{token: rand.Int64(), Counts: counts}
	all, err := w.commit(ctx, Statement{sqlAppend, []any{seq, c.token}})
	if err == nil {
		c.id, w.recorded, w.witness = all[0].number(0), w.Timeline, witness{} // FollowTimeline has settled it
	} else if FaultOf(err) == Lost {
		c.id, err = w.findOut(ctx, c.token, false, err)
	}
	if err != nil {
		return err
	}
	w.own++
	w.remember(c)
	w.permitPlainWork()
	if seq != nil {
		w.server.announceWork(w.server.name)
	}
	return nil
}

var errUnconfirmed = errors.New("the server warned at COMMIT, as it does when its wait for a standby is cancelled: check the synchronous standby")

// commit sends statements and COMMIT. Even a transaction that only took the lock waits for the disk and the synchronous
// standby, so every row that it has read is durable too.
func (w *Writer) commit(ctx context.Context, before ...Statement) ([]Result, error) {
	w.warned = false
	all, err := w.Send(ctx, append(before, Statement{Text: `COMMIT`})...)
	if err == nil && w.warned {
		err = failure{errUnconfirmed, Lost}
	}
	if err != nil {
		w.Rollback()
	}
	return all, err
}

// findOut returns the id of a commit whose answer was lost, or cause if it did not take effect. Once the lock is free that
// transaction has ended, and its token is there or not. An optimistic one may not have had the lock yet, and is given up.
func (w *Writer) findOut(ctx context.Context, token int64, isOptimistic bool, cause error) (int64, error) {
	after := w.newest
	all, err := w.askUnderLock(ctx, func() []Statement {
		ask := []Statement{{sqlFind, []any{after, token}}}
		if isOptimistic && !w.promoted { // or else it was sent to another server
			ask = append(ask, Statement{sqlGiveUp, []any{after, token, ^token}})
		}
		return ask
	})
	if err != nil {
		return 0, failure{fmt.Errorf("%s; when asked for the outcome: %s", translate.Text(cause), translate.Text(err)), Unknown}
	}
	if all[0].Len() == 0 {
		return 0, cause
	}
	return all[0].number(0), nil
}

// askUnderLock commits statements in a transaction of their own. It waits for a server that is away, as long as for the lock.
func (w *Writer) askUnderLock(ctx context.Context, ask func() []Statement) (all []Result, err error) {
	for giveUp := time.Now().Add(w.server.config.BusyTimeout); ; time.Sleep(retryPause) {
		_, err = w.Begin(ctx)
		if err == nil {
			all, err = w.commit(ctx, ask()...)
		}
		if err == nil || time.Now().After(giveUp) {
			return all, err
		}
	}
}

// Others returns a number that changes when another process or client has committed. It runs between transactions, and
// on a new session records lost commits as Begin does. It admits other clients' tickets, and folds plain commits.
func (w *Writer) Others(ctx context.Context) (int64, error) {
	w.Admitted = Admission{}
	tokens := w.server.plain.tokens
	all, err := w.first(ctx, Statement{sqlWatch, []any{tokens, tokens + tokensPerProcess}})
	w.logOutage(err)
	if err != nil {
		return 0, err
	}
	found := all[0]
	newest, unfolded := found.number(0), found.number(8)
	w.Sequence = found.number(5)
	if unfolded > 0 && unfolded != w.othersUnfolded {
		w.othersPlain++
	}
	w.othersUnfolded = unfolded
	if w.mustCompare() {
		_, err = w.Begin(ctx)
		w.Rollback()
		return newest - w.own + w.othersPlain, err
	}
	w.promoted = Timeline(found.text(3)).PromotedSince(Timeline(found.text(2)))
	w.saw(newest, found.number(1), plainCommit{seq: found.number(6), token: found.number(7)})
	w.newest = newest
	if found.number(4) == 1 && !w.Unsettled() {
		w.admit(ctx)
	}
	return w.newest - w.own + w.othersPlain, nil
}
