package outbox

import "comanda/store/outbox/form"

// Traceparent is the W3C trace context of a claimed ticket, or "" if it has none that is valid.
func (t Ticket) Traceparent() string {
	if t.RawTraceparent == nil {
		return ""
	}
	return form.Traceparent(*t.RawTraceparent)
}

// The sequence number tells a new ticket from one that had the key before.
const sqlSetTraceparent = `UPDATE outbox SET traceparent = $3 WHERE idempotency_key = $1 AND seq = $2`

// setTraceparents follows an insert, so that a ticket without one pays nothing for the column.
func (tx *Tx) setTraceparents(tickets []NewTicket, firstSeq int64) error {
	for i, t := range tickets {
		value := form.Traceparent(t.Traceparent)
		if value == "" {
			continue
		}
		if err := tx.sql.Do(sqlSetTraceparent, t.Key, firstSeq+int64(i), value); err != nil {
			return err
		}
	}
	return nil
}
