package outbox

import (
	"time"

	"comanda/store/db"
	"comanda/store/outbox/form"
)

// A signal is never sent, so it is never in doubt. It stays pending until its run takes it or makes it a dead letter.

const (
	goesToRun = `outbox.effect_type || '' IN ('` + form.TicketSignal + `', '` + form.TicketCancel + `')`

	// NotKept leaves out the signals that wait for their runs, which are no backlog.
	NotKept = `cause <> '` + string(CauseSignalKept) + `'`
)

// GoesToRun reports whether a ticket's type is that of a signal or a cancellation.
func GoesToRun(effectType string) bool { return form.GoesToRun(effectType) }

const sqlBurySignal = `UPDATE outbox SET status = 'dead', processed_at = $2, ended_seq = $3, claim_token = NULL, lease_holder = NULL, lease_ms = NULL,
	detail = $4, cause = $5, cause_args = $6 WHERE id = $1 AND status || '' IN ('pending', 'processing')`

// MarkSignalDead makes a signal a dead letter, whether or not it is claimed.
func MarkSignalDead(tx *Tx, ticket int64, why Reason) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	tx.sql.OnCommit(func() {
		tx.db.opt.Log.Warn("a signal or a cancellation is a dead letter", "ticket", ticket, "detail", why.Detail)
	})
	return tx.sql.Do(sqlBurySignal, why.after(ticket, tx.now, seq)...)
}

const sqlKeepSignals = `UPDATE outbox SET status = 'pending', claim_token = NULL, lease_holder = NULL, lease_ms = NULL,
	due_at = $3, detail = $4, cause = $5, cause_args = $6 WHERE ` + isAmong + ` AND status || '' = 'processing' AND claim_token = $2`

// KeepSignals ends the claims of signals that wait for their runs. They are due again after backIn. It must follow FollowClock.
func KeepSignals(tx *Tx, token string, tickets []int64, backIn time.Duration) error {
	due := tx.now + min(backIn, LongestWait).Milliseconds()
	why := NewReason("it is kept until its run can take it", CauseSignalKept)
	return tx.sql.Do(sqlKeepSignals, why.after(db.IDList(tickets), token, due)...)
}

const sqlTypesOfKeys = `SELECT idempotency_key, effect_type FROM outbox WHERE idempotency_key IN (SELECT value FROM json_each($1, '$'))`

// TypesOfKeys returns the types of those tickets that exist, by their keys.
func TypesOfKeys(tx *Tx, keys []string) (map[string]string, error) {
	types := map[string]string{}
	err := tx.sql.Each(sqlTypesOfKeys, []any{db.TextList(keys)}, func(scan func(...any) error) error {
		var key, effectType string
		err := scan(&key, &effectType)
		types[key] = effectType
		return err
	})
	return types, err
}

// Unlike a claim, it also sees the rows that PostgreSQL has yet to admit.
const sqlDueSignals = `SELECT CASE WHEN octet_length(payload) <= $2 THEN payload ELSE '' END FROM outbox WHERE id IN (
	SELECT id FROM (SELECT id FROM outbox WHERE status = 'pending' AND effect_type = '` + form.TicketSignal + `' AND due_at <= $1 ORDER BY due_at, id LIMIT $3) AS due
	UNION ALL SELECT id FROM outbox WHERE status = 'processing' AND effect_type || '' = '` + form.TicketSignal + `')`

// DueSignals has the names of signals by the run key in their payloads.
type DueSignals map[string][]string

// For returns those for any of some keys.
func (s DueSignals) For(keys []string) (names []string) {
	for _, key := range keys {
		names = append(names, s[key]...)
	}
	return names
}

// RunsWithDueSignals returns the signals that are committed and not yet dispatched. With a backlog
// of signals the set is not whole.
func RunsWithDueSignals(tx *Tx) (names DueSignals, isWhole bool, err error) {
	const most = 500
	names = DueSignals{}
	read := 0
	err = tx.sql.Each(sqlDueSignals, []any{tx.now, form.LargestSignal, most}, func(scan func(...any) error) error {
		var payload string
		if err := scan(&payload); err != nil {
			return err
		}
		read++
		s, _ := form.ReadSignal(form.TicketSignal, payload) // a malformed one names no run
		names[s.Run] = append(names[s.Run], s.Name)
		return nil
	})
	return names, read < most, err
}
