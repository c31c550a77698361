package outbox

import "fmt"

// A ticket may come after others. No state is kept of that: a claim looks at how they stand, so it does not matter by
// which way, or by which program, one of them ends. The built-in types never wait so, and their claims do not look.

const (
	// IsUnfinished selects the tickets that hold their successors back.
	IsUnfinished = `status <> 'done' AND status <> 'discarded'`
	heldBack     = `FROM turns WHERE EXISTS (SELECT 1 FROM outbox AS earlier WHERE earlier.id = turns.after_id AND ` + IsUnfinished + `)`
	// NotHeldBack selects the tickets whose turn it is, for a statement that reads many.
	NotHeldBack = `id NOT IN (SELECT ticket_id ` + heldBack + `)`

	andInTurn    = ` AND NOT EXISTS (SELECT 1 ` + heldBack + ` AND turns.ticket_id = outbox.id)`
	sqlNewInTurn = selectNew + andInTurn + oldestFirst
)

// sqlNewOf is the statement for the oldest new tickets of a type whose turn it is.
func sqlNewOf(kind string) string {
	if IsRefund(kind) || kind == TicketInventorySync || kind == TicketInventoryRelease {
		return sqlNew
	}
	return sqlNewInTurn
}

const (
	sqlAddTurn  = `INSERT INTO turns (ticket_id, after_id) SELECT id, $2 FROM outbox WHERE idempotency_key = $1 ON CONFLICT DO NOTHING`
	sqlTellTurn = `UPDATE outbox SET detail = $2 WHERE idempotency_key = $1`
)

// ComesAfter has the new ticket with a key wait until some earlier ones are done or discarded.
func ComesAfter(tx *Tx, key string, earlier []int64) error {
	if len(earlier) == 0 {
		return nil
	}
	for _, id := range earlier {
		if _, err := tx.sql.Exec(sqlAddTurn, key, id); err != nil {
			return err
		}
	}
	_, err := tx.sql.Exec(sqlTellTurn, key, fmt.Sprintf("it goes out after ticket %d of its order", earlier[len(earlier)-1]))
	return err
}
