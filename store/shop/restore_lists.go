package shop

// An order's date is by its vendor's clock, and an epoch's beginning by the box's. If the box is slow, the last orders of
// the gap are dated after the restore. A list needs no clock: every order that the original knew has arrived once the list
// was read completely. Its Date header would not do, since a proxy may write it.

// Conditions on a row of outbox, its sale, that sale's source, and an epoch e.
const (
	// The order may be of the gap whatever its date says. The catch-up is a person's word that no more such orders come.
	mayOnlyLookNew = `(` + cameBeforeCatchUp + ` AND EXISTS (SELECT 1 FROM sales AS sale CROSS JOIN sources AS origin
		WHERE sale.order_id = outbox.aggregate_id AND origin.name = sale.source
		AND CASE WHEN origin.list_state = '' THEN ` + datedAfterArrival + ` ELSE ` + cameBeforeRelisting + ` END))`

	// Without a list, this is the only sign of a slow box. Clocks within a minute of each other count as the same.
	datedAfterArrival = orderTime + ` > sale.first_at + 60000`

	// A sale names only its newest delivery, and a delivery names its order only once it is settled. By deliveries_order.
	cameBeforeRelisting = `(origin.relisted_epoch < e.id OR coalesce(sale.delivery_id <= origin.relisted_through, FALSE)
		OR EXISTS (SELECT 1 FROM deliveries AS came WHERE came.order_id = sale.order_id AND came.order_id <> ''
			AND came.state <> 'skipped' AND coalesce(came.batch, came.id) <= origin.relisted_through))`
)

const sqlNoteRelisted = `UPDATE sources SET relisted_epoch = $2, relisted_through = (SELECT coalesce(max(id), 0) FROM deliveries)
	WHERE name = $1 AND relisted_epoch < $2`

// NoteRelisted notes the end of a complete read of a source's list that began in an epoch. Only the first one counts.
func (tx *Tx) NoteRelisted(source string, epoch int64) error {
	_, err := tx.sql.Exec(sqlNoteRelisted, source, epoch)
	return err
}

const sqlListsAreDue = `UPDATE sources SET pull_at = 0`

// makeListsDue has every list read at once. An epoch can begin under a running server, and new orders are in doubt until then.
func (tx *Tx) makeListsDue() error {
	_, err := tx.sql.Exec(sqlListsAreDue)
	return err
}
