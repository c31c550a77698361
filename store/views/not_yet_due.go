package views

import "comanda/store/outbox"

// NotYetDue counts the pending tickets of a type that wait on purpose. A count stops at MostCounted + 1.
type NotYetDue struct {
	Scheduled int64 // whose time has not come
	NextAt    int64 // the earliest of those times; 0 without one
	HeldBack  int64 // that wait for an earlier ticket
}

// MostCounted bounds the counts of NotYetDue, so that a year's reminders cost a page no more than a few.
const MostCounted = 100

// By outbox_pending. Tickets in backoff lie among the scheduled ones, so $4 bounds how many are passed.
const (
	sqlCountNextScheduled = `SELECT count(*), coalesce(min(due_at), 0) FROM (SELECT due_at FROM (SELECT due_at, not_before FROM outbox
		WHERE status = 'pending' AND effect_type = $1 AND due_at > $2 AND ` + outbox.BeforeHeldBack + ` ORDER BY due_at LIMIT $4) AS later
	WHERE due_at = not_before LIMIT $3) AS scheduled`
	sqlCountHeldBack = `SELECT count(*) FROM (SELECT 1 FROM outbox WHERE status = 'pending' AND effect_type = $1 AND ` + outbox.HeldBack + ` LIMIT $2) AS held`
)

// NotYetDue counts the tickets of a type that are scheduled for later, and those that wait behind another.
func (tx *Tx) NotYetDue(effectType string) (n NotYetDue, err error) {
	const most = MostCounted + 1
	err = tx.Together(
		func() error {
			_, err := tx.sql.Find(sqlCountNextScheduled, []any{effectType, tx.Now(), most, most + MostOpen}, &n.Scheduled, &n.NextAt)
			return err
		},
		func() error {
			_, err := tx.sql.Find(sqlCountHeldBack, []any{effectType, most}, &n.HeldBack)
			return err
		})
	return n, err
}
