package runs

import (
	"cmp"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
)

// All tickets of a wide step are added at once, but only a sliding window of them is claimable. The others are held back like
// tickets that wait for an earlier one. This file opens a window, and the trigger outbox_window_moves moves it on.

const (
	smallestWindow = 8
	// assumedWorkers is for an effect that only another process has.
	assumedWorkers = 16
)

// window has the new tickets of one wide step, or of its undo.
type window struct {
	run     int64
	tickets []workflow.NewTicket
	size    int
}

const sqlHoldElements = `UPDATE outbox SET ` + outbox.HeldBack + `, detail = 'it waits for earlier elements of its step',
	cause = '` + string(outbox.CauseOutsideWindow) + `', cause_args = '' WHERE idempotency_key IN (SELECT value FROM json_each($1, '$'))`

// holdWideSteps holds back the new tickets of a plan's wide steps, and returns their windows. It comes before their rows of
// run_steps are added, or each ticket would make its run due again.
func (tx *Tx) holdWideSteps(r PlannedRun) (windows []window, err error) {
	for _, tickets := range byStep(r.Plan.Add) {
		first := tickets[0]
		// A child may sleep for weeks, so only parallel holds its siblings back.
		if first.Parallel == 0 && (len(tickets) <= smallestWindow || first.StartsChild) {
			continue
		}
		size, err := tx.windowSize(cmp.Or(r.Workers[first.Effect], assumedWorkers))
		if err != nil {
			return nil, err
		}
		if first.Parallel == 0 && len(tickets) <= size {
			continue
		}
		if first.StartsChild {
			size = first.Parallel
		}
		var keys []string
		for _, t := range tickets {
			keys = append(keys, r.keyOf(t.Ref))
		}
		if err := tx.sql.Do(sqlHoldElements, db.TextList(keys)); err != nil {
			return nil, err
		}
		windows = append(windows, window{run: r.ID, tickets: tickets, size: size})
	}
	return windows, nil
}

// byStep splits a plan's tickets into those of each step and of each undo, which the planner adds one after the other.
func byStep(all []workflow.NewTicket) (steps [][]workflow.NewTicket) {
	start := 0
	for i, t := range all {
		isLast := i+1 == len(all) || all[i+1].Step != t.Step || all[i+1].Undo != t.Undo
		if isLast {
			steps = append(steps, all[start:i+1])
			start = i + 1
		}
	}
	return steps
}

const sqlCountRelays = `SELECT count(*) FROM relays`

// windowSize has two tickets for each worker of each process, since a worker claims its next ticket before its last one has ended.
func (tx *Tx) windowSize(workers int) (int, error) {
	var relays int
	err := tx.sql.AllowStale(func() error {
		_, err := tx.sql.Find(sqlCountRelays, nil, &relays)
		return err
	})
	return max(smallestWindow, 2*workers*max(relays, 1)), err
}

const (
	ofStep = ` FROM run_steps WHERE run_id = $1 AND step = $2 AND undo = $3`
	// Undos may be added by several plans, and share one window all the same.
	windowID = `(SELECT min(ticket_id + 0)` + ofStep + `)`
	ofItems  = ofStep + ` AND item IN (SELECT value FROM json_each($4))`

	sqlJoinWindow = `INSERT INTO step_windows (ticket_id, window_id, size, parallel)
	SELECT ticket_id, ` + windowID + `, CAST($5 AS BIGINT), CAST($6 AS BIGINT)` + ofItems
	sqlFillWindow = `/*SQLite*/ UPDATE step_windows SET state = 'open', opened_at = $6, behind_id = (SELECT max(id) FROM outbox)
	WHERE ticket_id IN (SELECT ticket_id FROM step_windows WHERE window_id = ` + windowID + ` AND state = 'waiting' ORDER BY ticket_id
		LIMIT (SELECT max(0, min($4 - count(*) FILTER (WHERE state = 'open'), CASE $5 WHEN 0 THEN $4 ELSE $5 - count(*) END))
			FROM step_windows WHERE window_id = ` + windowID + ` AND state IN ('open', 'retrying')))
	/*PostgreSQL SELECT fill_window(` + windowID + `, $4, $5, $6)*/`
)

// openWindow releases as many of a window's tickets as it has room for.
func (tx *Tx) openWindow(w window) error {
	if err := outbox.FollowClock(tx.outbox); err != nil { // or a later claim would shift the due times that are written here
		return err
	}
	var items []int64
	for _, t := range w.tickets {
		items = append(items, int64(t.Item))
	}
	first := w.tickets[0]
	if err := tx.sql.Do(sqlJoinWindow, w.run, first.Step, first.Undo, db.IDList(items), w.size, first.Parallel); err != nil {
		return err
	}
	return tx.sql.Do(sqlFillWindow, w.run, first.Step, first.Undo, w.size, first.Parallel, max(1, tx.sql.Now()))
}
