package outbox

import (
	"comanda/store/db"
	"comanda/store/outbox/form"
)

// A cancellation counts from its commit on, although any number of signals may be dispatched before it. These statements find it
// meanwhile. Unlike a claim, they also see the rows that PostgreSQL has yet to admit.

// The condition and the second column of the index comanda_open_cancellations.
const (
	openCancellations = `outbox /*SQLite*/ INDEXED BY comanda_open_cancellations /*PostgreSQL*/
	WHERE processed_at IS NULL AND effect_type || '' = '` + form.TicketCancel + `'`
	indexedRunKey = `/*SQLite*/ CASE WHEN instr(payload, char(92)) > 0 OR length(payload) > 600 THEN ''
		ELSE trim(trim(substr(payload, instr(payload, ':') + 1), ' }' || char(9, 10, 13)), '"') END
	/*PostgreSQL CASE WHEN length(payload) > 600 THEN '' WHEN json_valid(payload) THEN json_extract(payload, '$.run') END*/`
)

// AnyCancellationIsDue is false unless some run has one that awaits its dispatch. $2 is the current time.
const AnyCancellationIsDue = `coalesce(
	(SELECT due_at FROM outbox WHERE status = 'pending' AND effect_type = '` + form.TicketCancel + `' AND due_at <= $2 ORDER BY due_at LIMIT 1),
	(SELECT due_at FROM ` + openCancellations + ` AND status || '' = 'processing' LIMIT 1)) IS NOT NULL`

const (
	dueCancellations    = `SELECT id, payload FROM ` + openCancellations + ` AND status || '' IN ('pending', 'processing') AND due_at <= $3`
	sqlDueCancellations = `SELECT payload FROM (` + dueCancellations + ` AND ` + indexedRunKey + ` BETWEEN $1 AND $2
	UNION ALL ` + dueCancellations + ` AND ` + indexedRunKey + ` = ''
		AND CASE WHEN octet_length(payload) > $4 THEN NULL WHEN json_valid(payload) THEN json_extract(payload, '$.run') END BETWEEN $1 AND $2
	) AS due ORDER BY id`
)

// HasOpenCancellation reports whether a well-formed cancellation awaits its dispatch, for a run key from low to high. It must be
// due by a time, in Unix milliseconds.
func HasOpenCancellation(tx *Tx, low, high string, dueBy int64) (bool, error) {
	payloads, err := db.Collect(tx.sql, sqlDueCancellations, []any{low, high, dueBy, form.LargestSignal}, db.ScanText)
	if err != nil {
		return false, err
	}
	for _, payload := range payloads {
		s, malformed := form.ReadSignal(form.TicketCancel, payload)
		if malformed != nil {
			continue
		}
		if s.Run >= low && s.Run <= high { // SQL may decode an invalid escape in another way
			return true, nil
		}
	}
	return false, nil
}
