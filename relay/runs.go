package relay

import (
	"time"

	"comanda/schema/workflow"
	"comanda/store"
)

// runsSide is all that the relay asks of the store about steps and periodic tickets. Each call is part of the relay's
// own transaction. The methods are documented in store/internal/runs.
type runsSide interface {
	// To send a step.
	AskStepGate(t store.Ticket) (store.StepGate, error)
	ReplanForGate(gate store.StepGate) error
	HoldStep(token string, ticket int64, gate store.StepGate) (bool, error)
	GiveUpStep(t store.Ticket, last store.Why) (bool, error)
	ResultExpression(c store.Claim, ticket int64) (workflow.ResultExpression, error)
	StepHasFailWhen(ticket int64) (bool, error)
	StepHasDependents(ticket int64) (bool, error)
	RunOfTicket(ticket int64) (store.Run, error)
	KeepStepResults(...store.StepResult) error
	ExpectTxRows(tickets []int64) error
	HasNoTxStepsBefore(key string) (bool, error)
	UndoRestsOnTxRows(undoKey string) (bool, error)

	StorePlans([]store.PlannedRun) ([]store.PlannedRun, error)

	// To add periodic tickets.
	Schedules() ([]store.Schedule, error)
	ServeSchedule(s store.Schedule, now, slot time.Time) (served, overlaps bool, err error)
}

func runsOf(tx *store.Tx) runsSide { return tx }

// Workflow is the Effect of the tickets that start a workflow's runs. The store has the definition.
type Workflow struct{ Name string }

// Kind implements Effect.
func (w Workflow) Kind() store.Kind {
	return store.Kind{Name: w.Name, TicketType: w.Name, LedgerType: w.Name, KeyPrefix: w.Name, Mark: "W", Does: "starts a run"}
}
