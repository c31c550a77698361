package outbox

// PendingAtTarget is the shown state of a pending or claimed ticket whose effect the target has accepted and not finished. Such
// a ticket is no backlog: it is never sent again.
const PendingAtTarget = "pending at target"

// AtTarget reports whether the ticket is PendingAtTarget.
func (t Ticket) AtTarget() bool {
	return t.AcceptedAt != nil && (t.Status == StatusPending || t.Status == StatusProcessing)
}

// State is the ticket's status, or PendingAtTarget.
func (t Ticket) State() string {
	if t.AtTarget() {
		return PendingAtTarget
	}
	return t.Status
}

const (
	isAtTarget = `accepted_at IS NOT NULL AND status IN ('pending', 'processing')`
	// NotAccepted leaves out the tickets that are pending at their target.
	// It asks outbox_accepted, so that a query over outbox_pending need not read its rows.
	NotAccepted = `id NOT IN (SELECT id FROM outbox WHERE accepted_at IS NOT NULL)`

	// SQLAtTarget is the query of Tx.CountAtTarget.
	SQLAtTarget = `SELECT count(*) FROM outbox WHERE ` + isAtTarget
	// SQLDepthAtTarget counts those tickets by type.
	SQLDepthAtTarget = `SELECT effect_type, '` + PendingAtTarget + `', count(*) FROM outbox WHERE ` + isAtTarget + ` GROUP BY effect_type`
)

// CountAtTarget is how many of the pending and processing tickets are PendingAtTarget.
func (tx *Tx) CountAtTarget() (n int64, err error) {
	_, err = tx.sql.Find(SQLAtTarget, nil, &n)
	return n, err
}
