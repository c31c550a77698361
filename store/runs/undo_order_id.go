package runs

import (
	"encoding/json"

	"comanda/store/outbox"
)

const sqlPayloadOfUndone = `SELECT coalesce(nullif(` + outbox.PrivatePayload + `, ''), payload, '') FROM outbox
	WHERE id = (SELECT coalesce(s.ticket_id, s.kept_ticket) FROM run_steps AS u
		JOIN run_steps AS s ON s.run_id = u.run_id AND s.step = u.step AND s.undo = 0 AND s.item = u.item WHERE u.ticket_id = $1)`

// StepOrderID returns outbox.Outgoing.StepOrderID for the ticket of an undo.
func (tx *Tx) StepOrderID(undo int64) (string, error) {
	var step ticketStep
	var payload string
	err := tx.sql.Together(
		func() (err error) { step, err = tx.stepOf(undo); return err },
		func() error { _, err := tx.sql.Find(sqlPayloadOfUndone, []any{undo}, &payload); return err })
	if err != nil {
		return "", err
	}
	if step.UndoPayload != "" || step.Signal != "" { // a signal was not sent
		return "", nil
	}
	var members map[string]json.RawMessage
	_ = json.Unmarshal([]byte(payload), &members) // a payload need not be an object
	return string(members["order_id"]), nil
}
