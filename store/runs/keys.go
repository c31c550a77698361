package runs

import (
	"comanda/schema/workflow"
	"comanda/store/outbox/form"
)

// LongestStepKey returns a key as long as that of a step's ticket can be. Its run's key begins with runKey.
func LongestStepKey(runKey string, step workflow.Ref) string {
	return form.LongestStepKey(runKey, step.Step, step.Item, step.Undo)
}

// CheckSignal refuses a payload that a ticket of such a type can't have.
func CheckSignal(effectType, payload string) error {
	_, err := form.ReadSignal(effectType, payload)
	return err
}

// SignalTarget returns the key of the run that a signal's or a cancellation's payload names, and the signal's name.
func SignalTarget(effectType, payload string) (run, signal string, err error) {
	s, err := form.ReadSignal(effectType, payload)
	return s.Run, s.Name, err
}
