package runs

import (
	"cmp"

	"comanda/store/db"
	"comanda/store/outbox"
)

// SentSignal is a signal that a run has taken, keeps or has refused.
type SentSignal struct {
	TicketID int64  `json:"ticket_id"`
	Name     string `json:"signal"`
	// SentBy is the login or the source, as the operator log has it. It is "" for an INSERT, which shows neither.
	SentBy string `json:"sent_by"`
}

// mostSentSignals bounds the list for a run that a sender floods. Those that its steps have taken are always in it.
const mostSentSignals = 20

// The log's line is found by operator_log_subject. Another client may have reused the id of a deleted ticket, but not its key.
// No payload is read, since SQLite refuses JSON that is nested deeply.
const sqlSentSignals = `SELECT id, coalesce((SELECT name FROM run_signals WHERE ticket_id = outbox.id), ''),
	coalesce((SELECT who FROM operator_log
		WHERE subject = 'ticket ' || outbox.id AND ` + outbox.IsAddition + ` AND detail = outbox.idempotency_key LIMIT 1), '')
	FROM outbox WHERE id IN (SELECT ticket_id FROM run_steps WHERE run_id = $1 AND undo = 0 AND step IN (SELECT value FROM json_each($2, '$'))
		UNION SELECT ticket_id FROM (SELECT ticket_id FROM run_signals WHERE run_key = $3 AND name <> '' ORDER BY kept DESC LIMIT $4) AS others)
	ORDER BY id`

// sentSignals reads nothing for a run that waits for no signal.
func (tx *Tx) sentSignals(s RunStory) ([]SentSignal, error) {
	var steps []string
	taken := map[int64]string{} // the names of signals by their tickets
	for _, step := range s.Definition.Steps {
		if step.Signal == "" {
			continue
		}
		steps = append(steps, step.Name)
		for _, row := range s.Steps {
			if row.Step == step.Name && !row.Undo {
				taken[row.TicketID] = step.Signal
			}
		}
	}
	if len(steps) == 0 {
		return nil, nil
	}
	args := []any{s.ID, db.TextList(steps), s.Key, mostSentSignals}
	return db.Collect(tx.sql, sqlSentSignals, args, func(scan func(...any) error, sent *SentSignal) error {
		err := scan(&sent.TicketID, &sent.Name, &sent.SentBy)
		sent.Name = cmp.Or(sent.Name, taken[sent.TicketID])
		return err
	})
}
