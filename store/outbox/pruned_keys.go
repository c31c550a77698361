package outbox

import "comanda/store/db"

// Pruning deletes an application's finished tickets and keeps their keys in pruned_keys. The schema ignores an INSERT under
// such a key, so the API, a Go program and plain SQL share one guard.

const sqlPrunedKey = `SELECT p.ticket_id, p.withdrawn <> 0, coalesce(l.order_id, ''), coalesce(l.effect_type, ''), l.created_at
	FROM pruned_keys AS p LEFT JOIN ledger AS l ON l.effect_key = p.effect_key WHERE p.effect_key = $1`

// PrunedByKey returns what is known of a ticket that pruning has reached: its id, key and status. One that was done also
// has its aggregate, its end, and the ledger's name of its effect as the type. Its row may still be there.
func PrunedByKey(tx *Tx, key string) (Ticket, bool, error) {
	return db.First(tx.sql, sqlPrunedKey, []any{key}, func(scan func(...any) error, t *Ticket) error {
		var withdrawn bool
		err := scan(&t.ID, &withdrawn, &t.AggregateID, &t.EffectType, &t.ProcessedAt)
		t.Key, t.Status = key, StatusDiscarded
		switch {
		case t.ProcessedAt != nil:
			t.Status = StatusDone
		case withdrawn:
			t.Cause = Cause{Code: CauseWithdrawn}
		}
		return err
	})
}

// PrunedKey is what remains of a ticket that was pruned. Of one that was discarded, that is only its key and status.
type PrunedKey struct {
	Key         string `json:"idempotency_key"`
	Status      string `json:"status"` // done or discarded
	AggregateID string `json:"aggregate_id,omitempty"`
	EffectType  string `json:"effect_type,omitempty"` // as the ledger calls it
	ProcessedAt int64  `json:"processed_at,omitempty"`
}

// PrunedTicket returns what remains under a key whose ticket is gone. It is nil for "", and for a key that has a ticket
// or never had one.
func (tx *Tx) PrunedTicket(key string) (*PrunedKey, error) {
	if key == "" {
		return nil, nil
	}
	var kept []Ticket
	var row LedgerRow
	var done, pruned bool
	err := tx.Together(
		func() (err error) { kept, err = tx.Tickets(TicketFilter{Key: key, Brief: true}); return err },
		func() (err error) { row, done, err = tx.LedgerOfKey(key); return err },
		func() (err error) { _, pruned, err = PrunedByKey(tx, key); return err })
	if err != nil {
		return nil, err
	}
	switch {
	case len(kept) > 0:
		return nil, nil
	case done: // a refund or a change of stock is in the ledger alone
		return &PrunedKey{Key: key, Status: StatusDone, AggregateID: row.AggregateID, EffectType: row.EffectType, ProcessedAt: row.CreatedAt}, nil
	case pruned:
		return &PrunedKey{Key: key, Status: StatusDiscarded}, nil
	}
	return nil, nil
}

// KeyTakenBy is TicketByKey, or else PrunedByKey, in one round trip.
func KeyTakenBy(tx *Tx, key string) (t Ticket, taken bool, err error) {
	var remains Ticket
	var pruned bool
	err = tx.Together(
		func() (err error) { t, taken, err = TicketByKey(tx, key); return err },
		func() (err error) { remains, pruned, err = PrunedByKey(tx, key); return err })
	if taken {
		return t, true, err
	}
	return remains, pruned, err
}

// IsWithdrawn is Ticket.Withdrawn for a row of outbox.
const IsWithdrawn = `status = 'discarded' AND cause_args = '' AND cause IN ('` + string(CauseWithdrawn) + `', '` + string(CauseUndone) + `')`

// IsAddition selects the line of the operator log that says who has added a ticket. It may be deleted after that ticket.
const IsAddition = `act = '` + string(logOnTicket) + `'`

const (
	sqlSetEffectRetention = `INSERT INTO effect_retention (effect_type, keep_ms, looked_up) VALUES ($1, $2, $3)
	ON CONFLICT (effect_type) DO UPDATE SET keep_ms = excluded.keep_ms, looked_up = excluded.looked_up
	WHERE effect_retention.keep_ms <> excluded.keep_ms OR effect_retention.looked_up <> excluded.looked_up`
	sqlDropEffectRetention = `DELETE FROM effect_retention WHERE effect_type = $1`
)

// setRetention records the own effects' settings that pruning needs, since a process without them may be the one that prunes.
func (tx *Tx) setRetention(effects []TargetAddress) error {
	for _, e := range effects {
		var err error
		switch {
		case !IsOwnEffect(e.Name):
		case e.Keep == 0 && !e.LookedUp:
			_, err = tx.sql.Exec(sqlDropEffectRetention, e.Name)
		default:
			_, err = tx.sql.Exec(sqlSetEffectRetention, e.Name, e.Keep.Milliseconds(), e.LookedUp)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
