package runs

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
)

// RunStory is a run with all that is known of its steps. A step of the definition that has no row here has not begun.
type RunStory struct {
	Run
	Input      string // JSON
	Definition workflow.Definition
	Steps      []RunStep // in the order of their names, the undos last, and then by element
	Offers     []string  // the acts that a person can take now, apart from RunSupply and RunSignal
	// Misfit is why a refresh would leave the run with its old definition, or nil.
	Misfit *workflow.Misfit

	Output        string   // JSON; "" unless it is completed and its definition has an expression for that
	DeadlineAt    int64    // in Unix milliseconds; 0 if none is to come
	DeadlineAbove int64    // the earliest such deadline of its ancestors
	KeptSignals   []string // the names of those that no step has taken yet
	OpenSignals   []string // the names of those that an operator can send now
	DeadSignals   []int64  // the first tickets of those that wait for an operator, since no step takes them
	Replaceable   []string // the signal steps whose data RunSupply can replace
	AwaitsCatchUp bool     // no timeout or deadline fires until then

	// PivotIsUnreached says that a pivot's ticket is claimed or its child has started, and yet nothing of it can have happened.
	PivotIsUnreached bool
	// PivotIsPresumed says that only a lost database may have sent a pivot, or a step of its child.
	PivotIsPresumed bool

	Signals []SentSignal // oldest first
	Ends    []EndTicket  // for on-end, oldest first; a run whose rollback was taken up again may have several

	// Blocker is the descendant that needs an operator or has failed, the ancestor that is held after a restore, or a run that
	// is ahead of a queued one and under way. Mostly it is nil.
	Blocker  *Run
	NewestID int64 // of its chain; 0 unless it has a NextID

	Difference *RunDifference // that holds its tree after a restore, or nil

	private privateInput
}

// RunStep is one ticket of a run, or the note that a step has needed none.
type RunStep struct {
	workflow.Ref
	Status   workflow.Status
	TicketID int64  // 0 without one
	Result   string // JSON, with a buyer's data masked; "" if it has none yet, or if it is missing
	Unread   bool   // it has a result, which is left to Tx.StepResults
	Detail   string // why it is not done, or ""
	InReview bool   // or stopped for its order, so a retry needs a confirmation
	Attempts int64
	DueAt    int64 // of a pending ticket that waits for its delay or a backoff, or a waiting step's timeout, in Unix milliseconds; otherwise 0
	Verdict  workflow.Verdict
	ChildID  int64 // the run that its ticket has started, or the newest of that chain; otherwise 0
	Child    workflow.Outcome
	KeptFrom int64 // the earlier run in which it was done or skipped; otherwise 0
	LacksRow bool  // it is done, and its row is missing in comanda_tx_results

	Acknowledged bool // see workflow.Ticket
}

const (
	sqlInput       = `SELECT payload, ` + outbox.PrivateData + ` FROM outbox WHERE id = $1`
	sqlDeadSignals = `SELECT ticket_id FROM run_signals WHERE run_key = $1 AND kept = 0 AND name <> ''
	AND (SELECT status IN ('dead', 'review') FROM outbox WHERE id = ticket_id) LIMIT 10`
	sqlDeadlineAbove = `WITH RECURSIVE above(id) AS (SELECT parent_id FROM runs WHERE id = $1
	UNION ALL SELECT (SELECT parent_id FROM runs WHERE runs.id = above.id) FROM above WHERE id IS NOT NULL)
	SELECT coalesce(min((SELECT due_at FROM run_timers WHERE run_id = above.id AND step = '')), 0) FROM above`
	sqlEndOfRun = `SELECT coalesce(output, ''), coalesce((SELECT due_at FROM run_timers WHERE run_id = $1 AND step = ''), 0),
	coalesce((SELECT newest.id FROM runs AS newest WHERE first_key = $2 AND next_id IS NULL AND newest.id <> $1), 0) FROM runs WHERE id = $1`
	sqlSteps = `SELECT s.step, s.item, s.undo = 1, coalesce(s.ticket_id, 0), ` + chosenResult + `,
	NOT ` + isChosen + ` AND ` + resultBytes + ` > 0, coalesce(outbox.attempts, 0),
	CASE WHEN outbox.status = 'pending' AND due_at > $4 AND ` + outbox.NotHeldBack + ` THEN due_at
		WHEN s.ticket_id IS NULL THEN coalesce((SELECT t.due_at FROM run_timers AS t WHERE t.run_id = s.run_id AND t.step = s.step), 0) ELSE 0 END, s.verdict, coalesce(s.child_id, 0),
	CASE WHEN outbox.status <> 'done' THEN outbox.detail ELSE '' END, coalesce(s.kept_from, 0), s.acknowledged = 1, ` + factColumns + `
	FROM ` + withTickets + ` WHERE s.run_id = $1 ORDER BY s.step, s.undo, s.item`
)

// RunStory reads a run's steps, or returns ErrNotFound. Tx.Ticket has their payloads, and Tx.Attempts their attempts.
func (tx *Tx) RunStory(id int64) (RunStory, error) { return tx.readStory(id, allValues) }

// RunOutline is RunStory with only a few small results, so its size does not depend on theirs. The others are Unread.
func (tx *Tx) RunOutline(id int64) (RunStory, error) { return tx.readStory(id, fewValues) }

// StepResults reads the results of up to limit tickets of one step, from a ticket on. They are masked like those of the story.
func (tx *Tx) StepResults(s RunStory, from workflow.Ref, limit int) (map[workflow.Ref]string, error) {
	tickets, err := tx.StepValues(s.ID, from, limit)
	mask := s.private.masker()
	results := map[workflow.Ref]string{}
	for _, t := range tickets {
		results[t.Ref] = mask(t.Result)
	}
	return results, err
}

func (tx *Tx) readStory(id int64, values valueChoice) (s RunStory, err error) {
	s.Run, err = tx.Run(id)
	if err != nil {
		return s, err
	}
	var epoch outbox.Epoch
	err = tx.sql.Together(
		func() (err error) {
			_, err = tx.sql.Find(outbox.Fill(tx.outbox, sqlInput), []any{id}, &s.Input, &s.private.data)
			return err
		},
		func() (err error) { s.Definition, err = tx.WorkflowDefinition(s.digest); return err },
		func() (err error) {
			_, err = tx.sql.Find(sqlEndOfRun, []any{id, cmp.Or(s.FirstKey, s.Key)}, &s.Output, &s.DeadlineAt, &s.NewestID)
			return err
		},
		func() (err error) { _, err = tx.sql.Find(sqlDeadlineAbove, []any{id}, &s.DeadlineAbove); return err },
		func() (err error) { s.Blocker, err = tx.blockerOf(s.Run); return err },
		func() (err error) { s.Difference, err = tx.holdingDifference(s.Run); return err },
		func() (err error) { epoch, err = tx.outbox.Epoch(); return err },
		func() (err error) { s.KeptSignals, err = tx.keptNames(s.Key); return err },
		db.CollectInto(&s.DeadSignals, tx.sql, sqlDeadSignals, []any{s.Key}, db.ScanID),
		db.CollectInto(&s.Steps, tx.sql, sqlSteps, []any{id, values.items, values.bytes, tx.sql.Now()}, scanStep))
	if err != nil {
		return s, err
	}
	mask := s.private.masker()
	for i := range s.Steps {
		s.Steps[i].Result = mask(s.Steps[i].Result)
	}
	for _, do := range []string{RunContinue, RunRefresh, RunCancel, RunEnd, RunDismiss} {
		refusal, err := tx.refusalOf(s.Run, RunAction{Do: do, NotSent: s.doubtedStep()})
		if err == nil && refusal == "" && do == RunRefresh {
			refusal, s.Misfit, err = tx.refusalOfRefresh(s.Run)
		}
		if err != nil {
			return s, err
		}
		if refusal == "" {
			s.Offers = append(s.Offers, do)
		}
	}
	s.AwaitsCatchUp = epoch.Open()
	err = tx.sql.Together(
		func() (err error) { s.PivotIsUnreached, s.PivotIsPresumed, err = tx.openPivotOf(s); return err },
		func() (err error) { s.OpenSignals, err = tx.openSignals(s); return err },
		func() (err error) { s.Replaceable, err = tx.replaceableSignals(s.Run); return err },
		func() (err error) { s.Ends, err = tx.endTicketsOf(s); return err },
		func() (err error) { s.Signals, err = tx.sentSignals(s); return err })
	return s, err
}

func (tx *Tx) openPivotOf(s RunStory) (isUnreached, isPresumed bool, err error) {
	isOpenPivot := func(t RunStep) bool {
		return (t.Status == workflow.InFlight || t.Status == workflow.InDoubt) && stepNamed(s.Definition, t.Step).Pivot
	}
	if !slices.ContainsFunc(s.Steps, isOpenPivot) {
		return false, false, nil
	}
	pivot, err := tx.pivotState(s.ID)
	if err != nil {
		return false, false, err
	}
	ownPivot, err := tx.ownPivotState(s.ID)
	return pivot == beforePivot, pivot == atPivot && ownPivot == beforePivot, err
}

func (tx *Tx) openSignals(s RunStory) (names []string, err error) {
	if s.State.Ended() {
		return nil, nil
	}
	steps := slices.DeleteFunc(slices.Clone(s.Definition.Steps), func(step workflow.Step) bool { return step.Signal == "" })
	refusals, err := db.Map(tx.sql, steps, func(step workflow.Step) (string, error) {
		return tx.refusalOfSignal(s.Run, RunAction{Signal: step.Signal})
	})
	if err != nil {
		return nil, err
	}
	for i, step := range steps {
		if refusals[i] == "" {
			names = append(names, step.Signal)
		}
	}
	return names, nil
}

func scanStep(scan func(...any) error, s *RunStep) error {
	var facts ticketFacts
	err := scan(append([]any{&s.Step, &s.Item, &s.Undo, &s.TicketID, &s.Result, &s.Unread, &s.Attempts, &s.DueAt, (*string)(&s.Verdict), &s.ChildID, &s.Detail,
		&s.KeptFrom, &s.Acknowledged}, facts.fields()...)...)
	s.Status = facts.forPlanner()
	s.Child = facts.child
	s.LacksRow = facts.txRow == rowMissing
	s.InReview = s.TicketID != 0 && (facts.status == outbox.StatusReview || facts.cause == string(outbox.CauseGoodsStopped))
	return err
}

// ResultStands is false for a result that has failed its step or may yet do so, and for one that a rollback is about to take
// back. While a row is lost, a restore may have taken any back.
func (s RunStory) ResultStands(step string) bool {
	if s.State == workflow.RollingBack || s.WaitsFor == workflow.WaitsLostRow {
		return false
	}
	isJudged := slices.ContainsFunc(s.Definition.Steps, func(d workflow.Step) bool { return d.Name == step && d.FailWhen != "" })
	return !isJudged || !slices.ContainsFunc(s.Steps, func(row RunStep) bool {
		return row.Step == step && !row.Undo && row.Status == workflow.Done && row.Verdict != workflow.Passes
	})
}

// Results has a member for each step that has ended and whose whole result is known, so a null in it is a real null. output
// is nil unless the run has completed and no part of it is missing.
func (s RunStory) Results() (results map[string]json.RawMessage, output json.RawMessage) {
	results = map[string]json.RawMessage{}
	for _, step := range s.Definition.Steps {
		result := s.resultOf(step)
		if result != nil {
			results[step.Name] = result
		}
	}
	if s.Definition.Output != "" {
		return results, validJSON(s.Output)
	}
	isFinal := s.State == workflow.Completed && s.NextID == 0
	if !isFinal || len(results) < len(s.Definition.Steps) {
		return results, nil
	}
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(results) // each is valid JSON
	return results, bytes.TrimSpace(text.Bytes())
}

// resultOf is what the steps after one read. It is nil while the step has not ended, if it has failed, and if a part is missing.
func (s RunStory) resultOf(step workflow.Step) []byte {
	var results [][]byte
	for _, row := range s.Steps {
		if row.Step != step.Name || row.Undo {
			continue
		}
		result := row.value(step)
		standsForStep := row.TicketID == 0 || step.Each == ""
		if result == nil || standsForStep {
			return result
		}
		results = append(results, result)
	}
	if results == nil {
		return nil
	}
	return slices.Concat([]byte("["), bytes.Join(results, []byte(",")), []byte("]"))
}

func (row RunStep) value(step workflow.Step) []byte {
	lacksSignal := row.TicketID == 0 && row.Status != workflow.Waiting
	hasFailed := slices.Contains([]workflow.Status{workflow.Refused, workflow.Discarded, workflow.DoneLate, workflow.Abandoned}, row.Status)
	switch {
	case row.Status == workflow.Empty:
		return []byte("[]")
	case row.Status == workflow.Refused && step.WaitsAtRejection(): // a retry may still give it a result
		return nil
	case row.Status == workflow.Skipped, step.Optional && (hasFailed || lacksSignal):
		return []byte("null")
	case row.Status == workflow.Done, row.Status == workflow.DoneLate:
		return validJSON(row.Result)
	}
	return nil
}

func validJSON(text string) []byte {
	if !json.Valid([]byte(text)) {
		return nil
	}
	return []byte(text)
}

// StepSpan is the time of all tickets of a step, or of all their undos, in Unix milliseconds.
type StepSpan struct {
	Step     string
	IsUndo   bool
	From, To int64 // To is 0 while one of them has not ended
}

const sqlStepSpans = `SELECT step, undo = 1, min(created_at), CASE WHEN count(ended_at) = count(*) THEN max(ended_at) ELSE 0 END FROM (
	SELECT s.step, s.undo, outbox.created_at,
		CASE WHEN s.child_id IS NULL THEN outbox.processed_at ELSE (SELECT ended_at FROM runs WHERE id = s.child_id) END AS ended_at
	FROM ` + withTickets + ` WHERE s.run_id = $1) AS timed GROUP BY step, undo HAVING min(created_at) IS NOT NULL`

// StepSpans leaves out the steps without a ticket.
func (tx *Tx) StepSpans(run int64) ([]StepSpan, error) {
	return db.Collect(tx.sql, sqlStepSpans, []any{run}, func(scan func(...any) error, s *StepSpan) error {
		return scan(&s.Step, &s.IsUndo, &s.From, &s.To)
	})
}
