package outbox

// A service that is too slow may carry out each request that it fails to answer. So a ticket whose sends time out has a wait
// of its own, beside the pace of probes. The attempt and the ticket say that in their causes.

const (
	argTooSlow = "too_slow"
	// wasTooSlow is Cause.IsTooSlow for a row of attempts or of outbox.
	wasTooSlow = `cause_args LIKE '%` + argTooSlow + `":"yes"%'`
)

// AsTooSlow marks the reply to a send that the target has not answered in time.
func (r Reply) AsTooSlow() Reply {
	why := r.Why()
	why.Cause.Args = why.Cause.Args.With(argTooSlow, "yes")
	return r.Saying(why)
}

// IsTooSlow reports whether the cause is that of such a reply, or quotes one.
func (c Cause) IsTooSlow() bool {
	return c.Code != "" && (c.Args.Get(argTooSlow) != "" || c.Last().IsTooSlow())
}

const (
	// By outbox_backoff and attempts_ticket_id. A ticket that fails alone has an ordinary backoff.
	waitsAsTooSlow = `due_at > $2 AND ` + isBackoff + ` AND fails_alone = 0 AND ` + wasTooSlow + `
	AND EXISTS (SELECT 1 FROM attempts WHERE ticket_id = outbox.id AND +target = $1)`
	sqlHasSlowWaits = `SELECT 1 FROM ` + byBackoff + waitsAsTooSlow + ` LIMIT 1`
	sqlEndSlowWaits = `UPDATE outbox SET due_at = 0 WHERE ` + waitsAsTooSlow
)

func (tx *Tx) hasSlowWaits(target string) (bool, error) {
	return tx.sql.Find(sqlHasSlowWaits, []any{target, tx.now}, new(int64))
}

// endSlowWaits is for a target that works again, or has another address.
func (tx *Tx) endSlowWaits(target string) error {
	return tx.sql.Do(sqlEndSlowWaits, target, tx.now)
}
