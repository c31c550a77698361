package world

import (
	"cmp"
	"database/sql"
	"errors"
	"fmt"
	"net/http"
)

// A record is an effect that the world has accepted: pending, done or failed. Only a done one is in external_effects_log.

const sqlLogEffects = `INSERT INTO external_effects_log (effect_key, effect_type, order_id, occurred_at, body)
	SELECT effect_key, effect_type, order_id, $2, body FROM records WHERE `

func stated(kind string, id int64, state string) outcome {
	return outcome{status: http.StatusOK, body: fmt.Sprintf(`{"id":"%s_%06d","status":%q}`, kind, id, state)}
}

// record accepts a request, unless its fault refuses it, and returns the answer.
func record(tx *sql.Tx, q request, fault string, now int64) (outcome, error) {
	failure, fails := keptFailures[fault]
	if fails && !performs[fault] {
		return refusal(failure, "fault"), nil
	}
	state := "done"
	if pendingEnds[fault] != "" {
		state = "pending"
	}
	var id int64
	err := tx.QueryRow(`INSERT INTO records (wire_key, effect_key, effect_type, order_id, body, state, ends_as) VALUES ($1, $2, $3, $4, $5, $6, $7) RETURNING id`,
		q.key, q.text("effect_key"), q.kind, q.text("order_id"), string(q.body), state, cmp.Or(pendingEnds[fault], state)).Scan(&id)
	if err == nil {
		_, err = tx.Exec(sqlLogEffects+`id = $1 AND state = 'done'`, id, now)
	}
	if fails {
		return refusal(failure, "fault"), err
	}
	return stated(q.kind, id, state), err
}

const byEitherKey = `(wire_key = $1 OR effect_key = $1)`

// lookup is GET /refunds?key=: the state of the effect with this key on the wire, or with this effect_key.
func (w *World) lookup(out http.ResponseWriter, r *http.Request) {
	q := request{key: r.URL.Query().Get("key")}
	if q.key == "" {
		reply(out, http.StatusBadRequest, map[string]string{"code": "no_key", "message": "ask with ?key="})
		return
	}
	fault := w.plan.strike("lookup")
	w.note(r, q, fault, false)
	if fault != "" {
		w.misbehave(out, r, fault)
		return
	}
	var id int64
	var kind, state string
	err := w.db.QueryRowContext(r.Context(), `SELECT id, effect_type, state FROM records WHERE `+byEitherKey+` ORDER BY state = 'failed', state = 'done', id LIMIT 1`,
		q.key).Scan(&id, &kind, &state)
	if err == nil && state == "pending" {
		err = w.endPending(q.key)
	}
	switch {
	case errors.Is(err, sql.ErrNoRows):
		refuse(out, http.StatusNotFound, "not_found")
	case err != nil:
		refuse(out, http.StatusInternalServerError, "internal")
	default:
		stated(kind, id, state).write(out)
	}
}

// endPending ends the pending effects of a key. They end after their first lookup and not after a time, so that a busy
// machine sees the same as an idle one.
func (w *World) endPending(key string) error {
	tx, err := w.db.Begin()
	if err != nil {
		return err
	}
	defer func() { _ = tx.Rollback() }() // after a commit it does nothing
	if _, err := tx.Exec(sqlLogEffects+byEitherKey+` AND state = 'pending' AND ends_as = 'done'`, key, w.opt.Now().UnixMilli()); err != nil {
		return err
	}
	if _, err := tx.Exec(`UPDATE records SET state = ends_as WHERE `+byEitherKey, key); err != nil {
		return err
	}
	return tx.Commit()
}
