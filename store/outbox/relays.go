package outbox

import (
	"os"
	"time"

	"comanda/store/db"
)

// Relay is one relay that works, or worked, on the file. Whether it lives is told by its lock.
type Relay struct {
	Holder     string `json:"holder"`
	PID        int    `json:"pid"`
	StartedAt  int64  `json:"started_at"`
	LastPassAt int64  `json:"last_pass_at"`
}

const sqlRelays = `SELECT holder, pid, started_at, last_pass_at FROM relays ORDER BY holder`

// Relays lists the relays that have made a pass and were not swept away since. Of another process's it tells the last
// pass that was noted, up to 30 s before the last one, or 10 minutes if it is idle and alone on its file.
func (tx *Tx) Relays() ([]Relay, error) {
	return db.Collect(tx.sql, sqlRelays, nil, func(scan func(...any) error, r *Relay) error {
		if err := scan(&r.Holder, &r.PID, &r.StartedAt, &r.LastPassAt); err != nil {
			return err
		}
		own, found := tx.db.lastPass(r.Holder)
		if found {
			r.LastPassAt = own
		}
		return nil
	})
}

// lastPass returns the time of the last pass of a relay of this process, in Unix milliseconds.
func (d *DB) lastPass(holder string) (at int64, found bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	at, found = d.passes[holder]
	return at, found
}

func (d *DB) setLastPass(holder string, at int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.passes[holder] = at
}

// A pass is noted when the last note is $4 ms old, and when the clock has gone backwards.
const sqlNotePass = `INSERT INTO relays (holder, pid, started_at, last_pass_at) VALUES ($1, $2, $3, $3)
	ON CONFLICT (holder) DO UPDATE SET last_pass_at = excluded.last_pass_at
	WHERE relays.last_pass_at < excluded.last_pass_at - $4 OR relays.last_pass_at > excluded.last_pass_at`

// How old the note of a pass may get. Each is a sync, and all that an idle relay writes.
const (
	BusyNoteAfter = 25 * time.Second // with the standard schedule, every 30 s
	idleNoteAfter = 10 * time.Minute // of a file's only process, while no ticket waits
)

// NotePass notes a pass of a relay, unless the last note is younger than after.
func NotePass(tx *Tx, holder string, after time.Duration) error {
	tx.sql.OnCommit(func() { tx.db.setLastPass(holder, tx.now) })
	if tx.db.Tight() {
		return nil
	}
	return tx.sql.Do(sqlNotePass, holder, os.Getpid(), tx.now, after.Milliseconds())
}

// noteBusyPass is NotePass for a claim. On a server even a statement that changes nothing takes time under the write lock, so
// there it is sent once a second.
func (tx *Tx) noteBusyPass(holder string) error {
	last, hasPassed := tx.db.lastPass(holder)
	inSameSecond := hasPassed && last/1000 == tx.now/1000
	if tx.db.OnServer() && inSameSecond {
		return nil
	}
	return NotePass(tx, holder, BusyNoteAfter)
}

// A few steps for each type in outbox_pending, and one each in outbox_backoff and outbox_processing.
const sqlNothingWaits = `SELECT NOT EXISTS (SELECT 1 FROM (` + SQLPendingTypes + `) AS types
		WHERE (SELECT min(due_at) FROM outbox WHERE status = 'pending' AND effect_type = kind) <= $1)
	AND (SELECT min(effect_type) FROM ` + inBackoff + `) IS NULL
	AND (SELECT min(claim_token) FROM outbox WHERE status = 'processing') IS NULL
	/*SQLite*/ /*PostgreSQL AND NOT EXISTS (SELECT 1 FROM arrivals WHERE seq = 0)*/`

// PassIfEmpty reports whether no ticket is pending or claimed, but those scheduled for later. If so,
// it stands for a relay's whole pass.
func (tx *Tx) PassIfEmpty(holder string) (empty bool, err error) {
	err = tx.sql.AllowStale(func() error { // a ticket that comes meanwhile wakes the relay
		_, err := tx.sql.Find(sqlNothingWaits, []any{tx.now}, &empty)
		return err
	})
	if err != nil {
		return false, err
	}
	if !empty {
		return false, nil
	}
	after := idleNoteAfter
	if tx.db.OnServer() || len(LocksBeside(tx.db.Path())) > 1 { // another process shows the note in its metrics
		after = BusyNoteAfter
	}
	if err := NotePass(tx, holder, tx.db.Jobs().Stretch(after)); err != nil {
		return true, err
	}
	return true, FollowClock(tx)
}

func (tx *Tx) forgetRelay(holder string) error {
	_, err := tx.sql.Exec(`DELETE FROM relays WHERE holder = $1`, holder)
	return err
}

// Paused reports whether the relays of this file are paused, or this process is Grounded.
func (tx *Tx) Paused() (bool, error) {
	var paused bool
	_, err := tx.sql.Find(`SELECT paused <> 0 FROM relay_state WHERE id = 1`, nil, &paused)
	return paused || tx.db.IsGrounded(), err
}

// Grounded is DB.Grounded.
func (tx *Tx) Grounded() string { return tx.db.Grounded() }

// Pause pauses or resumes every relay of the file; who is noted in the operator log.
func (tx *Tx) Pause(paused bool, who string) error {
	n, err := tx.sql.Exec(`UPDATE relay_state SET paused = $1 WHERE id = 1 AND paused <> $1`, paused)
	if err != nil {
		return err
	}
	if n == 0 {
		return nil
	}
	tx.wake = true
	action := "relay resumed"
	if paused {
		action = "relay paused"
		tx.noteHaltOfAll()
	}
	return tx.Log(who, action, "", "")
}

// Touch writes one small change and takes a sequence number, to find out whether the disk takes commits.
func (tx *Tx) Touch() error {
	if _, err := tx.sql.Seq(); err != nil {
		return err
	}
	return tx.Sync()
}

// Sync writes one small change, so that the commit syncs the -wal. After a kill it holds transactions that are visible but
// perhaps not on the disk. Sync takes no sequence number, since Arrive counts lost commits by those.
func (tx *Tx) Sync() error {
	_, err := tx.sql.Exec(`UPDATE relay_state SET touched = touched + 1 WHERE id = 1`)
	return err
}
