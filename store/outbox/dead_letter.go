package outbox

const sqlInsertDeadLetter = `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, status, created_at, processed_at,
	seq, ended_seq, detail, cause, cause_args) VALUES ($7, $8, $9, $1, 'dead', $2, $2, $3, $3, $4, $5, $6)`

// InsertDeadLetter adds a ticket that is never sent, under a new key. It stands for input that could not become a ticket.
func InsertDeadLetter(tx *Tx, t NewTicket, why Reason) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	return tx.sql.Do(sqlInsertDeadLetter, append(why.after(t.Key, tx.now, seq), t.AggregateID, t.EffectType, t.Payload)...)
}
