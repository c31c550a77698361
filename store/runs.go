package store

import (
	"strings"

	"comanda/schema/workflow"
	"comanda/store/internal/outbox"
	"comanda/store/internal/outbox/form"
	"comanda/store/internal/runs"
	"comanda/store/internal/trend"
)

// The types of package runs. They are documented there.
type (
	DueFilter    = runs.DueFilter
	DueRun       = runs.DueRun
	Periodic     = runs.Periodic
	PlannedRun   = runs.PlannedRun
	QueuedRuns   = runs.QueuedRuns
	RepeatedStep = runs.RepeatedStep
	Rerun        = runs.Rerun
	RunEnding    = runs.RunEnding
	RunFault     = runs.RunFault
	StepSpan     = runs.StepSpan
	Run          = runs.Run
	RunAct       = runs.RunAct
	RunConflict  = runs.RunConflict
	RunCount     = runs.RunCount
	RunFilter    = runs.RunFilter
	RunPosition  = runs.RunPosition
	RunStep      = runs.RunStep
	RunStory     = runs.RunStory
	Schedule     = runs.Schedule
	SentSignal   = runs.SentSignal
	StepGate     = runs.StepGate
	StepResult   = runs.StepResult
	TxStep       = runs.TxStep
	WaitingRuns  = runs.WaitingRuns
	WaitingSteps = runs.WaitingSteps

	SignalsWithoutRun = runs.SignalsWithoutRun
)

// RunMoreDone is the code of the RunConflict for a cancellation whose preview is outdated.
const RunMoreDone = runs.MoreDone

// The acts of a person on a run.
const (
	RunCancel   = runs.RunCancel
	RunContinue = runs.RunContinue
	RunDismiss  = runs.RunDismiss
	RunEnd      = runs.RunEnd
	RunRefresh  = runs.RunRefresh
	RunSupply   = runs.RunSupply
	RunSignal   = runs.RunSignal
)

// InWorkflow is the address of a target that is a workflow.
const InWorkflow = outbox.InWorkflow

// ErrStepKeyTaken is Tx.StorePlans' answer if another program has inserted a ticket with the key of a step.
var ErrStepKeyTaken = runs.ErrStepKeyTaken

// RunCauses lists every cause of a RunPosition.
func RunCauses() []string { return runs.RunCauses() }

// QuoteResponse shortens a service's message, and masks its mail addresses, long numbers and ids.
func QuoteResponse(message string) string { return trend.Quote(message) }

// IsStepKey reports whether a ticket with this key is a step of a run.
func IsStepKey(key string) bool { return outbox.IsStepKey(key) }

// IsRerunKey reports whether a ticket with this key starts a rerun.
func IsRerunKey(key string) bool { return form.IsRerunKey(key) }

// MayRepeatRun reports whether a ticket with this key starts a rerun, or may start a descendant of one.
func MayRepeatRun(key string) bool { return form.MayRepeatRun(key) }

// IsUndoKey reports whether a ticket with this key is the undo of a step.
func IsUndoKey(key string) bool { return form.IsUndoKey(key) }

// StepKeyPrefix returns the beginning that the keys of all steps of one run share. It takes the key of the run, or that of
// any of its steps.
func StepKeyPrefix(key string) string {
	if !IsStepKey(key) {
		return form.StepKeyPrefix(key)
	}
	parts := strings.SplitAfterN(key, ":", 3)
	return parts[0] + parts[1]
}

// StepKeyPrefixOfRun is StepKeyPrefix for the key of a run alone. That of a child is also the key of its parent's step.
func StepKeyPrefixOfRun(runKey string) string { return form.StepKeyPrefix(runKey) }

// LongestStepKey returns a key as long as that of a step's ticket can be. Its run's key begins with runKey.
func LongestStepKey(runKey string, step workflow.Ref) string {
	return form.LongestStepKey(runKey, step.Step, step.Item, step.Undo)
}

// TicketSignal is the type of a signal's ticket.
const TicketSignal = form.TicketSignal

// GoesToRun reports whether a ticket's type is that of a signal or a cancellation.
func GoesToRun(effectType string) bool { return form.GoesToRun(effectType) }

// TypesOfKeys returns the types of those tickets that exist, by their keys. That of a run's key is its workflow.
func TypesOfKeys(tx *Tx, keys []string) (map[string]string, error) {
	return outbox.TypesOfKeys(tx.outboxTx, keys)
}

// CheckSignal refuses a payload that a ticket of such a type can't have.
func CheckSignal(effectType, payload string) error {
	_, err := form.ReadSignal(effectType, payload)
	return err
}

// Signals is the scope of the tickets that go to runs.
func Signals() Scope { return outbox.Signals() }

// SignalTarget returns the key of the run that a signal's or a cancellation's payload names, and the signal's name.
func SignalTarget(effectType, payload string) (run, signal string, err error) {
	s, err := form.ReadSignal(effectType, payload)
	return s.Run, s.Name, err
}
