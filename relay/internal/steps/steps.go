// Package steps has what a run's step adds to the send of an ordinary ticket: its run is asked before each send, its result is
// stored with its success, and its run is named in the log.
package steps

import (
	"comanda/relay/internal/job"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
	"comanda/store/runs"
)

// Rules are those additions for one target.
type Rules struct {
	Target   *job.Target
	Trimmers Trimmers
}

// Load adds a step's facts to a job whose ticket has been read. It runs no query unless the ticket is a step or an undo.
func (r *Rules) Load(tx *outbox.Tx, j *job.Job) (err error) {
	if err := readResultExpression(tx, j); err != nil {
		return err
	}
	if form.IsUndoKey(j.Ticket.Key) && !r.Target.Rules.InCode() {
		j.Outgoing.StepOrderID, err = runs.In(tx).StepOrderID(j.Ticket.ID)
	}
	return err
}
