package postgres

import (
	"context"
	"fmt"
	"slices"
	"time"

	"comanda/store/wake"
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
