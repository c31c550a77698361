package runview

import (
	"encoding/json"
	"slices"
	"strings"

	"comanda/handlers/acts/compensation"
	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// States are the states of a run, in the order in which lists name them.
var States = []workflow.State{
	workflow.Running, workflow.RollingBack, workflow.Completed, workflow.Failed, workflow.RolledBack, workflow.Cancelled,
}

// StateNames is States for an error message.
const StateNames = "running, rolling_back, completed, failed, rolled_back or cancelled"

// Run is a run with its steps and their results. Most results of a large run are placeholders, so its JSON must go through Expand.
type Run struct {
	runs.Run
	Summary string            `json:"summary"`          // what it waits for, or how it has ended
	Advice  string            `json:"advice,omitempty"` // the command that helps
	Input   json.RawMessage   `json:"input"`
	Output  json.RawMessage   `json:"output,omitempty"` // of a completed run, unless a part is missing
	Error   *workflow.Failure `json:"error,omitempty"`  // as in the ticket for on-end

	DeadlineAt int64 `json:"deadline_at,omitempty"` // in Unix milliseconds

	// BlockedBy is the descendant that needs an operator or has failed, the ancestor that is held, or a run under way that is
	// ahead of this queued one.
	BlockedBy *runs.Run `json:"blocked_by,omitempty"`
	NewestID  int64     `json:"newest_id,omitempty"` // of its chain, unless that is this run

	// Results has a member for each step that has ended and whose whole result is known, so a null in it is a real null.
	Results map[string]json.RawMessage `json:"results"`
	// MissingResults names the steps with a ticket that has happened and lacks its result.
	MissingResults []string `json:"missing_results"`
	// StaysDone names the steps that are done and not compensated, once the run has ended without completing.
	StaysDone []string `json:"stays_done,omitempty"`

	Signals []runs.SentSignal `json:"signals,omitempty"` // with their real senders, oldest first

	// Misfit is why a refresh would leave the run with its old definition.
	Misfit *workflow.Misfit `json:"misfit,omitempty"`

	Steps  []Step   `json:"steps"`  // in the order of the definition
	Offers []string `json:"offers"` // the acts that it allows now

	// Compensation is what a cancellation would do to the steps, or what a rollback has yet to do.
	Compensation compensation.Summary `json:"compensation,omitzero"`
	// DoneSteps is for the confirmation of that cancellation: see runs.RunAction. It is nil if the run can't be cancelled.
	DoneSteps []string `json:"done_steps,omitzero"`

	blockingPivot string
	undoneSteps   string
	story         runs.RunStory
	marker        string // of its placeholders
}

// Step is one step of a run. It has no tickets before it has begun, and none if it is skipped, empty or without its signal.
type Step struct {
	Name    string   `json:"name"`
	Effect  string   `json:"effect"`
	Undo    string   `json:"undo,omitempty"`
	Each    bool     `json:"each"`
	Pivot   bool     `json:"pivot,omitempty"`
	Status  string   `json:"status"` // NotStarted, or the most urgent workflow.Status among its tickets
	Tickets []Ticket `json:"tickets"`
	Undos   []Ticket `json:"undos"`

	Workflow   string `json:"workflow,omitempty"`    // in place of Effect
	Signal     string `json:"signal,omitempty"`      // in place of Effect
	SignalKept bool   `json:"signal_kept,omitempty"` // it has come, and the step has not taken it yet
	TimeoutAt  int64  `json:"timeout_at,omitempty"`  // while it waits, in Unix milliseconds
}

// NotStarted is the status of a step that has not begun, and the state of a Pending.
const NotStarted = "not_started"

// Ticket is one ticket of a step.
type Ticket struct {
	ID            int64           `json:"ticket_id"`
	Item          int             `json:"item"`
	Status        workflow.Status `json:"status"`
	Attempts      int64           `json:"attempts"`
	DueAt         int64           `json:"due_at,omitempty"` // the end of its delay or backoff, in Unix milliseconds
	Detail        string          `json:"detail,omitempty"` // why it is not done, such as its service's refusal
	Result        json.RawMessage `json:"result,omitempty"`
	ResultMissing bool            `json:"result_missing,omitempty"` // it has happened, and its result is not known
	ResultFails   bool            `json:"result_fails,omitempty"`   // by its step's fail-when
	ChildID       int64           `json:"child_id,omitempty"`       // the run that it has started, or the newest of that chain
	KeptFrom      int64           `json:"kept_from,omitempty"`      // the earlier run in which it was done. Its ID is 0 then

	isInReview bool
}

// ContinueRollsBack reports whether to continue the run sends undos.
func (r Run) ContinueRollsBack() bool { return compensation.ContinueRollsBack(r.story) }

// Read reads a run, or returns outbox.ErrNotFound.
func Read(tx *outbox.Tx, id int64) (Run, error) {
	story, err := runs.In(tx).RunOutline(id)
	if err != nil {
		return Run{}, err
	}
	r := fromStory(story)
	isBeingCancelled := story.Cancelled && !story.State.Ended()
	if isBeingCancelled || compensation.ContinueRollsBack(story) || slices.Contains(story.Offers, runs.RunCancel) {
		r.Compensation, err = compensation.OfTree(tx, story, true)
		if err != nil {
			return Run{}, err
		}
	}
	if story.WaitsFor == workflow.WaitsIrreversible { // that is the question which is being asked
		r.Compensation.MayAsk = nil
	}
	if slices.Contains(story.Offers, runs.RunCancel) {
		r.DoneSteps, err = runs.In(tx).DoneSteps(story.Run)
		if err != nil {
			return Run{}, err
		}
	}
	r.Error, err = runs.In(tx).RunFailure(story)
	if err != nil {
		return Run{}, err
	}
	r.Summary, r.Advice, err = r.explain(tx)
	return r, err
}

func fromStory(story runs.RunStory) Run {
	r := Run{
		Run:            story.Run,
		Input:          jsonOrNil(story.Input),
		DeadlineAt:     story.DeadlineAt,
		BlockedBy:      story.Blocker,
		NewestID:       story.NewestID,
		MissingResults: []string{},
		StaysDone:      story.StaysDone(),
		Signals:        story.Signals,
		Misfit:         story.Misfit,
		Offers:         append([]string{}, story.Offers...),
		blockingPivot:  compensation.BlockingPivot(story),
		undoneSteps:    UndoneSteps(story),
	}
	rows := r.withPlaceholders(story)
	for _, defined := range story.Definition.Steps {
		step := stepOf(defined, rows)
		step.SignalKept = compensation.HasKeptSignal(story, defined)
		r.Steps = append(r.Steps, step)
		if slices.ContainsFunc(step.Tickets, func(t Ticket) bool { return t.ResultMissing }) {
			r.MissingResults = append(r.MissingResults, step.Name)
		}
	}
	takesResult := len(r.MissingResults) > 0 || r.WaitsFor == workflow.WaitsChildFailed || len(story.Replaceable) > 0
	if takesResult && !r.State.Ended() {
		r.Offers = append(r.Offers, runs.RunSupply)
	}
	if len(story.OpenSignals) > 0 {
		r.Offers = append(r.Offers, runs.RunSignal)
	}
	story.Steps = rows
	r.Results, r.Output = story.Results()
	return r
}

// byUrgency decides which status stands for a step whose tickets differ.
var byUrgency = []workflow.Status{
	workflow.InDoubt, workflow.Refused, workflow.Parked, workflow.InFlight, workflow.Unsent, workflow.DoneLate, workflow.Abandoned,
	workflow.Discarded, workflow.Done, workflow.Skipped, workflow.Empty, workflow.Waiting, workflow.TimedOut,
}

func stepOf(defined workflow.Step, rows []runs.RunStep) Step {
	step := Step{
		Name: defined.Name, Effect: defined.Effect, Undo: defined.Undo, Each: defined.Each != "", Pivot: defined.Pivot, Signal: defined.Signal,
		Workflow: defined.Workflow, Status: NotStarted, Tickets: []Ticket{}, Undos: []Ticket{},
	}
	occurs := map[workflow.Status]bool{}
	for _, row := range rows {
		if row.Step != defined.Name {
			continue
		}
		t := Ticket{
			ID: row.TicketID, Item: row.Item, Status: row.Status, Attempts: row.Attempts, DueAt: row.DueAt, ChildID: row.ChildID,
			Detail: row.Detail, Result: jsonOrNil(row.Result), isInReview: row.InReview, ResultFails: row.Verdict == workflow.Fails,
			KeptFrom: row.KeptFrom,
		}
		if row.Undo { // nothing reads an undo's result, so it is never missed
			step.Undos = append(step.Undos, t)
			continue
		}
		occurs[row.Status] = true
		if row.Status == workflow.Waiting {
			step.TimeoutAt = row.DueAt
		}
		t.ResultMissing = HasHappened(t.Status) && t.Result == nil
		if t.ID != 0 || (t.KeptFrom != 0 && HasHappened(t.Status)) {
			step.Tickets = append(step.Tickets, t)
		}
	}
	for _, status := range byUrgency {
		if occurs[status] {
			step.Status = string(status)
			break
		}
	}
	return step
}

// HasHappened reports whether a ticket with this status has had its effect.
func HasHappened(status workflow.Status) bool {
	return status == workflow.Done || status == workflow.DoneLate
}

// UndoneSteps lists the steps with an undo that has happened, or is "" if the run is in an ordinary rollback, where that
// is no news.
func UndoneSteps(story runs.RunStory) string {
	isRollback := story.State == workflow.RollingBack || story.State == workflow.RolledBack || story.State == workflow.Cancelled
	if isRollback && !AwaitsDecision(story.Run) {
		return ""
	}
	var names []string
	for _, t := range story.Steps {
		if t.Undo && HasHappened(t.Status) {
			names = append(names, t.Step)
		}
	}
	return strings.Join(slices.Compact(names), ", ")
}

// AwaitsDecision reports whether a step that can't be undone has stopped a run's rollback.
func AwaitsDecision(r runs.Run) bool {
	return r.WaitsFor == workflow.WaitsIrreversible || r.WaitsFor == workflow.WaitsLatePivot
}

// IsAwaited reports whether a run waits for a relay to end a ticket. A run that stops does not wait for an unsent
// step, since its next plan withdraws that.
func IsAwaited(r runs.Run, status workflow.Status, isUndo bool) bool {
	if status == workflow.Unsent {
		isWithdrawn := compensation.IsEnding(r) || (r.State == workflow.RollingBack && !isUndo)
		return !isWithdrawn
	}
	return status == workflow.InFlight
}

// NeedsPerson reports whether only a person's act brings the ticket further.
func (t Ticket) NeedsPerson() bool {
	return t.Status == workflow.InDoubt || t.Status == workflow.Parked || t.Status == workflow.Refused
}

func jsonOrNil(text string) json.RawMessage {
	if !json.Valid([]byte(text)) {
		return nil
	}
	return json.RawMessage(text)
}

// HasOwnOutput reports whether Output is there and comes from an expression. It has no placeholder then.
func (r Run) HasOwnOutput() bool { return r.story.Output != "" }
