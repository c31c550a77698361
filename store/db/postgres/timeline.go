package postgres

import (
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

// A promotion and a recovery to a point in time both begin a timeline, and nothing in the database tells them apart. So a
// new timeline is trusted only on the word of a witness: a server that watched the old one to its end, and finds on the
// new one the last commit that it saw. Any process that misses its last sighting overrules that word.
// An asynchronous standby promises nothing, so it needs the further evidence of switchover.go.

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
	giveUp   time.Time // the end of its wait for another's word
}

// sighting is the newest commit of any process, as this one last read or made it.
type sighting struct {
	id, token  int64
	at, uptime int64 // by the database's clock, and by this machine's
	on         *pgconn.PgConn
	timeline   Timeline
	endedAt    int64 // the uptime at which that session was found to have ended, or 0
}

// witnessFor is how long a sighting counts. A process that is cut off can't tell whether the primary has gone on.
const witnessFor = 5 * time.Minute

// Unsettled reports whether the next commit must go through Begin and FollowTimeline, and should come soon.
func (w *Writer) Unsettled() bool { return w.missed || w.promoted }

// saw notes the newest commit. A commit on a history that is still in question is no evidence.
func (w *Writer) saw(id, token int64) {
	if !w.Unsettled() {
		w.seen = sighting{id: id, token: token, at: w.server.Now().UnixMilli(), uptime: w.server.config.Uptime(), on: w.session, timeline: w.Timeline}
		w.server.seenCommit.Store(id)
	}
}

// mustCompare reports whether the session may lead to another history than the one that this process knows.
func (w *Writer) mustCompare() bool {
	return w.seen.id != 0 && w.seen.on != w.session && w.compared != w.session
}

const sqlLastWrite = `SELECT origin = tables_origin(), (SELECT at FROM commits WHERE token IS NOT NULL ORDER BY id DESC LIMIT 1) FROM server_state WHERE id = 1`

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
