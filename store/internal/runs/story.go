package runs

import (
	"comanda/schema/workflow"
	"comanda/store/internal/engine"
	"comanda/store/internal/outbox"
)

// RunStory is a run with all that is known of its steps. A step of the definition that has no row here has not begun.
type RunStory struct {
	Run
	Input      string // JSON
	Definition workflow.Definition
	Steps      []RunStep // in the order of their names, the undos last, and then by element
	Offers     []string  // the acts that a person can take now, apart from RunSupply
}

// RunStep is one ticket of a run, or the note that a step has needed none.
type RunStep struct {
	workflow.Ref
	Status   workflow.Status
	TicketID int64  // 0 without one
	Result   string // JSON, with a buyer's data masked; "" if it has none yet, or if it is missing
	Detail   string // why it is not done, or ""
	InReview bool   // or stopped for its order, so a retry needs a confirmation
	Attempts int64
	DueAt    int64 // of a pending ticket that waits for its delay or a backoff, in Unix milliseconds; otherwise 0
}

const (
	sqlInput = `SELECT payload, ` + outbox.PrivateData + ` FROM outbox WHERE id = $1`
	sqlSteps = `SELECT s.step, s.item, s.undo = 1, coalesce(s.ticket_id, 0), coalesce(s.result, ''), coalesce(outbox.attempts, 0),
	CASE WHEN outbox.status = 'pending' AND due_at > $2 AND ` + outbox.NotHeldBack + ` THEN due_at ELSE 0 END,
	CASE WHEN outbox.status <> 'done' THEN outbox.detail ELSE '' END, ` + factColumns + `
	FROM ` + withTickets + ` WHERE s.run_id = $1 ORDER BY s.step, s.undo, s.item`
)

// RunStory reads a run's steps, or returns ErrNotFound. Tx.Ticket has their payloads, and Tx.Attempts their attempts.
func (tx *Tx) RunStory(id int64) (s RunStory, err error) {
	s.Run, err = tx.Run(id)
	if err != nil {
		return s, err
	}
	var private privateInput
	err = tx.sql.Together(
		func() (err error) {
			_, err = tx.sql.Find(outbox.Fill(tx.outbox, sqlInput), []any{id}, &s.Input, &private.data)
			return err
		},
		func() (err error) { s.Definition, err = tx.WorkflowDefinition(s.digest); return err },
		engine.CollectInto(&s.Steps, tx.sql, sqlSteps, []any{id, tx.sql.Now()}, scanStep))
	if err != nil {
		return s, err
	}
	private.maskResults(s.Steps)
	for _, do := range []string{RunContinue, RunRefresh, RunCancel, RunEnd} {
		objection, err := tx.objectionTo(s.Run, RunAct{Do: do, NotSent: s.doubtedStep()})
		if err != nil {
			return s, err
		}
		if objection == "" {
			s.Offers = append(s.Offers, do)
		}
	}
	return s, nil
}

func scanStep(scan func(...any) error, s *RunStep) error {
	var facts ticketFacts
	err := scan(append([]any{&s.Step, &s.Item, &s.Undo, &s.TicketID, &s.Result, &s.Attempts, &s.DueAt, &s.Detail}, facts.fields()...)...)
	s.Status = facts.forPlanner()
	s.InReview = facts.status == outbox.StatusReview || facts.cause == string(outbox.CauseGoodsStopped)
	return err
}
