package postgres

import (
	"context"
	"fmt"
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"comanda/store/wake"
)

// commit is a row of commits that this process has acknowledged.
type commit struct {
	id, token int64
	Counts
}

// Counts are the orders, and the deliveries of mapped sources, whose senders are answered because of a commit.
type Counts struct{ Orders, Deliveries int32 }

// remembered is how many of its last commits a process can miss, at least.
const remembered = 100_000

// remember follows each commit of this process.
func (w *Writer) remember(c commit) {
	w.saw(c.id, c.token, plainCommit{})
	w.server.ownCommit.Store(c.id)
	if len(w.acknowledged) == 2*remembered {
		w.acknowledged = slices.Delete(w.acknowledged, 0, remembered)
	}
	w.acknowledged = append(w.acknowledged, c)
}

const (
	commitMark = `coalesce(token, at)` // another client's commit has no token
	// A commit before the oldest row was trimmed, not lost.
	sqlKept     = `SELECT $1 < (SELECT min(id) FROM commits) OR EXISTS (SELECT 1 FROM commits WHERE id = $1 AND ` + commitMark + ` = $2)`
	sqlNoteLoss = `INSERT INTO lost_commits (token, commits, orders, deliveries) VALUES ($1, $2, $3, $4) ON CONFLICT DO NOTHING`
)

// recordLoss ends the open transaction with a row for the acknowledged commits that are missing, as after the promotion
// of an asynchronous standby. Such a database lacks all commits from some point on.
func (w *Writer) recordLoss(ctx context.Context) (err error) {
	lacks := func(id, token int64) bool {
		var r Result
		if err == nil {
			r, err = w.one(ctx, sqlKept, id, token)
		}
		return r.number(0) == 0
	}
	lostPlain, err := w.lostPlain(ctx, w.server.plain.revoke())
	missed := lacks(w.seen.id, w.seen.token)
	if err == nil && w.seen.plain.token != 0 {
		var gone []plainCommit
		gone, err = w.lostPlain(ctx, []plainCommit{w.seen.plain})
		missed = missed || len(gone) > 0
	}
	kept := sort.Search(len(w.acknowledged), func(i int) bool { return lacks(w.acknowledged[i].id, w.acknowledged[i].token) })
	if err != nil {
		return err
	}
	gone := slices.Clone(w.acknowledged[kept:])
	for _, c := range lostPlain {
		gone = append(gone, commit{token: c.token})
	}
	w.missed = missed || len(lostPlain) > 0 // its own plain commits are no sightings
	if w.missed || len(gone) > 0 {
		w.intact = nil
	}
	var note []Statement
	if len(gone) > 0 {
		var sum Counts
		for _, c := range gone {
			sum.Orders += c.Orders
			sum.Deliveries += c.Deliveries
		}
		note = []Statement{{sqlNoteLoss, []any{gone[0].token, len(gone), sum.Orders, sum.Deliveries}}}
	}
	if _, err = w.commit(ctx, note...); err == nil {
		w.acknowledged, w.compared = w.acknowledged[:kept], w.session
		w.server.plain.forget(lostPlain)
	}
	return err
}

// compareAtLast looks for the acknowledged commits before this process forgets them, and warns if it can't.
func (w *Writer) compareAtLast() {
	plain := w.server.plain.revoke()
	if len(w.acknowledged)+len(plain) == 0 || !w.server.config.Serves {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	var checks []string // the last plain commit may be before or after the Writer's
	for _, last := range w.acknowledged[max(0, len(w.acknowledged)-1):] {
		checks = append(checks, fmt.Sprintf("(SELECT count(*) FROM commits WHERE id = %d AND token = %d)", last.id, last.token))
	}
	for _, last := range plain[max(0, len(plain)-1):] {
		checks = append(checks, fmt.Sprintf("(SELECT count(*) FROM comanda_plain_commits WHERE token = %d)", last.token))
	}
	if _, err := w.Others(ctx); err != nil {
		w.server.config.Log.Warn("this process stops before it could compare its acknowledged orders with the database. If an asynchronous standby takes over, "+
			"give the check to `comanda sql` before any comanda starts: 0 means that commits are missing, so ask the services what they did, then have the senders repeat their orders",
			"check", "SELECT "+strings.Join(checks, " * "), "error", err)
		return
	}
	w.server.followUpgrade(ctx)
}

// Damage is the known damage of the database. Its zero value is none.
type Damage struct {
	Note                                    string // of SetNote
	LostCommits, LostOrders, LostDeliveries int64  // acknowledged by any process, and missing
}

// Loss is the sentence about the lost commits.
func (t Damage) Loss() string {
	deliveries := ""
	if t.LostDeliveries > 0 {
		deliveries = fmt.Sprintf(", and %d acknowledged messages of mapped sources", t.LostDeliveries)
	}
	withoutShop := ""
	if t.LostOrders == 0 && t.LostDeliveries == 0 {
		withoutShop = ". A database without a shop goes on by itself"
	}
	return fmt.Sprintf("%d acknowledged orders are missing from the database%s (%d commits), as after a failover to an asynchronous standby. "+
		"No order is taken and nothing is sent, since it could be carried out twice: run `comanda doctor --accept-loss`, "+
		"then have the senders repeat their orders%s", t.LostOrders, deliveries, t.LostCommits, withoutShop)
}

// logLoss logs the loss whenever it has grown, since the processes add their parts one by one.
func (s *Server) logLoss() {
	if t := s.Damage(); s.loggedLoss.Swap(t.LostCommits) < t.LostCommits {
		s.config.Log.Error(t.Loss())
	}
}

const sqlDamage = `SELECT (SELECT damage FROM server_state WHERE id = 1), sum(commits), sum(orders), sum(deliveries) FROM lost_commits`

func damageIn(r Result) *Damage { return &Damage{r.text(0), r.number(1), r.number(2), r.number(3)} }

// Damage is as of this process's last write or heartbeat. It does not block.
func (s *Server) Damage() Damage { return *s.damage.Load() }

// SetNote tells every process of damage; "" ends that.
func (s *Server) SetNote(ctx context.Context, sentence string) error {
	known := s.damage.Load()
	all, err := s.aside.first(ctx, Statement{`UPDATE server_state SET damage = $1 WHERE damage <> $1`, []any{sentence}}, Statement{Text: sqlDamage})
	if err != nil {
		return err
	}
	for next := damageIn(all[1]); !s.damage.CompareAndSwap(known, next); {
		known = s.damage.Load() // a reading in between may have a newer loss, and an older note
		*next = *known
		next.Note = sentence
	}
	return nil
}

// AcceptLoss forgets the lost commits in the open transaction.
func (w *Writer) AcceptLoss(ctx context.Context) error {
	_, err := w.one(ctx, `DELETE FROM lost_commits`)
	return err
}

// TrimCommits removes the old rows of commits, of plain commits and of arrivals.
func (s *Server) TrimCommits(ctx context.Context) error {
	const (
		sqlTrim         = `DELETE FROM commits WHERE id < least((SELECT min(id) FROM commits) + 10000, (` + sqlNewest + `) - $1)`
		sqlTrimArrivals = `DELETE FROM arrivals WHERE ctid = ANY (ARRAY(SELECT ctid FROM arrivals
		WHERE seq BETWEEN 1 AND (SELECT value FROM sequence) - $1 ORDER BY seq LIMIT 10000 FOR UPDATE SKIP LOCKED))`
	)
	for {
		all, err := s.aside.first(ctx, Statement{sqlTrim, []any{remembered}}, Statement{Text: sqlTrimPlain}, Statement{sqlTrimArrivals, []any{ArrivalsKept}})
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(all, func(r Result) bool { return r.Changed > 0 }) {
			return nil
		}
	}
}

// A promotion and a recovery to a point in time both begin a timeline, and nothing in the database tells them apart. So a
// new timeline is trusted only on the verdict of a witness: a server that watched the old one to its end, and finds on the
// new one the last commit that it saw. Any process that misses its last sighting overrules that verdict. An asynchronous
// standby promises nothing, so it needs the further evidence of provesSwitchover.

// Timeline is the value of the schema's function timeline, such as "00000002 synchronous" or "00000001 alone".
type Timeline string

func (t Timeline) number() string {
	number, _, _ := strings.Cut(string(t), " ")
	return number
}

// PromotedSince reports whether a standby or a recovered copy has taken over since an earlier reading.
func (t Timeline) PromotedSince(earlier Timeline) bool {
	return earlier != "" && t.number() != earlier.number()
}

// Alone reports whether commits waited for no standby.
func (t Timeline) Alone() bool { return strings.HasSuffix(string(t), " alone") }

// witness is what a process knows of the database's history.
type witness struct {
	seen     sighting
	missed   bool      // the database lacks that commit, and no write has dealt with it
	promoted bool      // the timeline is new, and no write has recorded it
	trusted  bool      // this process vouches for that timeline
	giveUp   time.Time // the end of its wait for another process's verdict
}

// sighting is the newest commit of any process, as this one last read or made it.
type sighting struct {
	id, token  int64
	plain      plainCommit // the newest after that one, if there is any
	at, uptime int64       // by the database's clock, and by this machine's
	on         *pgconn.PgConn
	timeline   Timeline
	endedAt    int64 // the uptime at which that session was found to have ended, or 0
}

// witnessFor is how long a sighting counts. A process that is cut off can't tell whether the primary has gone on.
const witnessFor = 5 * time.Minute

// Unsettled reports whether the next commit must go through Begin and FollowTimeline, and should come soon.
func (w *Writer) Unsettled() bool { return w.missed || w.promoted }

// saw notes the newest commit. A commit on a history that is still in question is no evidence.
func (w *Writer) saw(id, token int64, plain plainCommit) {
	if !w.Unsettled() {
		w.seen = sighting{id: id, token: token, plain: plain, at: w.server.Now().UnixMilli(), uptime: w.server.config.Uptime(), on: w.session, timeline: w.Timeline}
		w.server.seenCommit.Store(id)
	}
}

// mustCompare reports whether the session may lead to another history than the one that this process knows.
func (w *Writer) mustCompare() bool {
	return w.seen.id != 0 && w.seen.on != w.session && w.compared != w.session
}

const sqlLastWrite = `SELECT origin = tables_origin(), greatest((SELECT at FROM commits WHERE token IS NOT NULL ORDER BY id DESC LIMIT 1),
	(SELECT at FROM comanda_plain_commits WHERE names IS NOT NULL ORDER BY seq DESC LIMIT 1)) FROM server_state WHERE id = 1`

// judgeTimeline runs under the lock. It reports whether to let go and wait, so that a command or a server that has just
// started does not begin an epoch which a running server would spare the shop.
func (w *Writer) judgeTimeline(ctx context.Context) (wait bool, err error) {
	if w.promoted, w.trusted = w.Timeline.PromotedSince(w.recorded), false; !w.promoted {
		w.giveUp = time.Time{}
		return false, nil
	}
	r, err := w.one(ctx, sqlLastWrite)
	if err != nil {
		return false, err
	}
	loaded := r.number(0) == 0 // a dump gets its own epoch
	w.trusted = loaded
	if loaded || w.missed {
		return false, nil
	}
	config := w.server.config
	w.trusted = config.Serves && w.seen.id != 0 && config.Uptime()-w.seen.uptime < witnessFor.Milliseconds() &&
		r.number(1)-w.seen.at < missedBeats*config.Heartbeat.Milliseconds() // or the others wrote on while it was away
	if w.trusted && w.recorded.Alone() {
		w.trusted, err = w.provesSwitchover(ctx)
		if err != nil {
			return false, err
		}
	}
	if w.giveUp.IsZero() {
		w.giveUp = time.Now().Add(config.BusyTimeout)
	}
	return !w.trusted && time.Now().Before(w.giveUp), nil
}

// FollowTimeline records the server's timeline in the open transaction. It reports whether the database may lack commits,
// which Doubt then describes. Only the processes that made those commits can count them, and they may be late or gone.
func (w *Writer) FollowTimeline(ctx context.Context) (mayLackCommits bool, err error) {
	if w.recorded == w.Timeline && !w.missed {
		return false, nil
	}
	_, err = w.one(ctx, `UPDATE server_state SET timeline = $1 WHERE id = 1`, w.Timeline)
	if mayLackCommits = w.missed || (w.promoted && !w.trusted); w.promoted && !mayLackCommits {
		w.server.config.Log.Warn("another PostgreSQL server has taken over, and lacks no commit that this process has seen")
	}
	return mayLackCommits, err
}

// Doubt reports whether an asynchronous standby has taken over. If this process is not the first to write since, seenAt
// is the time of its last sighting: an epoch that began later covers the loss.
func (w *Writer) Doubt() (asynchronous bool, seenAt int64) {
	if w.promoted {
		return w.recorded.Alone(), 0
	}
	return false, w.seen.at
}

// PromotedOnce reports whether the timeline that a write has found directly follows the recorded one.
func (w *Writer) PromotedOnce() bool { return w.promoted && w.promotions() == 1 }

// promotions is the distance from the recorded timeline to the server's. It is 0 if they have names in place of numbers.
func (w *Writer) promotions() int64 {
	before, errBefore := strconv.ParseInt(w.recorded.number(), 16, 64)
	now, errNow := strconv.ParseInt(w.Timeline.number(), 16, 64)
	if errBefore != nil || errNow != nil {
		return 0
	}
	return now - before
}

const (
	// SQLMayReadReplay has a row if the role may run SQLLastReplayedCommit.
	SQLMayReadReplay = `SELECT 1 WHERE has_function_privilege('pg_catalog.pg_last_xact_replay_timestamp()', 'EXECUTE')`
	// SQLLastReplayedCommit is the time of the last commit that a promoted server had from its primary, by the primary's clock.
	// It is 0 once the server has been restarted.
	SQLLastReplayedCommit = `SELECT coalesce(ceil(extract(epoch FROM pg_last_xact_replay_timestamp()) * 1000)::bigint, 0)`
)

// The promotion of an asynchronous standby has lost none of comanda's commits if all of these hold:
//
//   - Every process with a heartbeat finds the last commit that it has seen or made.
//   - One of them was polling the old primary until that closed the session. So it has seen the commits of commands, and of
//     processes so new that the standby lacks their heartbeats: both wait for that in AwaitWitnesses.
//   - The standby has had_standby set. So the authors of all later commits knew that they had to wait.

// longestSilence is how long before its end a session must still have responded. It is shorter than the timeout of a
// response, so a process that was cut off or frozen is no witness.
const longestSilence = 4 * time.Second

// noteSessionEnd is the Conn.onLost of a Writer.
func (w *Writer) noteSessionEnd() {
	w.server.plain.revoke()
	if w.session == w.seen.on && w.seen.endedAt == 0 {
		w.seen.endedAt = w.server.config.Uptime()
	}
}

const sqlIsConfirmed = `SELECT had_standby AND NOT EXISTS (SELECT 1 FROM heartbeats WHERE intact_on <> $1) FROM server_state WHERE id = 1`

// provesSwitchover runs under the lock, in a process that has found its own last sighting.
func (w *Writer) provesSwitchover(ctx context.Context) (bool, error) {
	stayedToTheEnd := w.seen.endedAt != 0 && w.seen.endedAt-w.seen.uptime < longestSilence.Milliseconds()
	sawLastPrimary := !w.recorded.PromotedSince(w.seen.timeline) && (w.promotions() == 0 || w.promotions() == 1)
	if !stayedToTheEnd || !sawLastPrimary {
		return false, nil
	}
	isConfirmed, err := w.one(ctx, sqlIsConfirmed, w.Timeline.number())
	if err != nil {
		return false, err
	}
	return isConfirmed.number(0) == 1, nil
}

const sqlConfirmIntact = `UPDATE heartbeats SET intact_on = $2 WHERE holder = $1 AND intact_on <> $2`

// confirmIntact tells the other processes that this one misses no commit on a new timeline.
func (s *Server) confirmIntact(ctx context.Context, on Timeline) {
	s.hearts.mu.Lock()
	defer s.hearts.mu.Unlock()
	for holder := range s.hearts.own {
		_, _ = s.aside.first(ctx, Statement{sqlConfirmIntact, []any{holder, on.number()}}) // without it an epoch begins, which is safe
	}
}

const (
	// It is never cleared, since a standby that is cut off is the one that loses commits.
	sqlNoteStandby = `UPDATE server_state SET had_standby = true WHERE id = 1 AND NOT had_standby AND EXISTS (SELECT 1 FROM pg_stat_replication)`
	sqlUnaware     = `SELECT count(*) FROM heartbeats WHERE seen_commit < $1 AND holder <> $2
	AND (SELECT had_standby AND timeline LIKE '% alone' FROM server_state WHERE id = 1)`
)

func (s *Server) noteStandby(ctx context.Context) {
	_, _ = s.aside.first(ctx, Statement{Text: sqlNoteStandby}) // without it an epoch begins, which is safe
}

// AwaitWitnesses returns once every process that could vouch for a switchover has seen this one's last commit. One that has
// not by longestSilence can't vouch. holder is "" for a command. Only a database with an asynchronous standby has to wait.
func (s *Server) AwaitWitnesses(ctx context.Context, holder string) error {
	commit := s.ownCommit.Swap(0)
	if commit == 0 {
		return nil
	}
	deadline := time.Now().Add(longestSilence)
	s.noteStandby(ctx)
	for time.Now().Before(deadline) {
		unaware, err := s.aside.one(ctx, sqlUnaware, commit, holder) // a new session might be on another server
		if err != nil {
			if holder != "" { // a process will find a loss by itself, but must not send before its time
				return wake.Sleep(ctx, time.Until(deadline))
			}
			return fmt.Errorf("the database went away just after this change, so check it if a standby takes over: %w", err)
		}
		if unaware.number(0) == 0 {
			return nil
		}
		time.Sleep(retryPause)
	}
	return nil
}

// KeptCommitsSince reports whether the database has all commits that this process has made on an earlier timeline, and since.
func (w *Writer) KeptCommitsSince(earlier Timeline) bool {
	return slices.Contains(w.intact, earlier.number())
}

// followUpgrade tells pg_upgrade from a restore: see the schema's function. A crash, a promotion, a restore and VACUUM FULL each
// void its proof, so it also runs now and then.
func (s *Server) followUpgrade(ctx context.Context) {
	_, _ = s.aside.first(ctx, Statement{Text: `SELECT 1 FROM follow_upgrade()`}) // without it an upgrade counts as a restore, which is safe
}
