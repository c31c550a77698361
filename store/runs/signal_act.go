package runs

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
)

// objectionToSignal refuses what would be a dead letter or be compensated or ignored, since an operator is there to hear that.
func (tx *Tx) objectionToSignal(r Run, a RunAction) (string, error) {
	signal := a.Signal
	steps, err := tx.stepsFor([]signalOfRun{{run: r, name: signal}})
	if err != nil {
		return "", err
	}
	step := steps[0]
	kept, err := tx.keptNames(r.Key)
	if err != nil {
		return "", err
	}
	definition, err := tx.WorkflowDefinition(r.digest)
	if err != nil {
		return "", err
	}
	isForNextRun := a.namesChainOf(r) && definition.Again != "" && !r.State.Ended()
	isStopping := r.State != workflow.Running || r.Cancelled
	mayBeLost := r.held || r.WaitsFor == workflow.WaitsCatchUp
	goesOn := !r.isClosed() && (!isStopping || mayBeLost)
	prospects := workflow.Prospects{GoesOn: goesOn, HasNextRun: goesOn && isForNextRun, HasEarlier: slices.Contains(kept, signal)}
	return string(prospects.WhyUntaken(step.Step, step.status)), nil
}

func (a RunAction) namesChainOf(r Run) bool {
	return a.Key != "" && (r.FirstKey == "" || a.Key != r.Key)
}

// objectionToNewSignal also keeps an operator from overtaking the application's own signal while no relay runs.
func (tx *Tx) objectionToNewSignal(r Run, a RunAction) (string, error) {
	due, _, err := outbox.RunsWithDueSignals(tx.outbox)
	if err != nil {
		return "", err
	}
	keys, err := tx.signalKeys(r)
	if err != nil {
		return "", err
	}
	if slices.Contains(due.For(keys), a.Signal) {
		return string(workflow.UntakenSecond), nil
	}
	objection, err := tx.objectionToSignal(r, a)
	if err != nil {
		return "", err
	}
	data := []byte(cmp.Or(a.Result, "null"))
	if objection != "" || !json.Valid(data) { // signal refuses invalid data
		return objection, nil
	}
	return tx.objectionToData(r, form.Signal{Name: a.Signal, Data: data})
}

// objectionToData refuses a payment that has come before.
func (tx *Tx) objectionToData(r Run, s form.Signal) (string, error) {
	definition, err := tx.WorkflowDefinition(r.digest)
	if err != nil {
		return "", err
	}
	if definition.StepFor(s.Name).OnlyWakes {
		return "", nil
	}
	isCompensated, err := tx.wasCompensated(r.chainKey(), s)
	if err != nil {
		return "", err
	}
	if isCompensated {
		return string(compensatedBefore), nil
	}
	isTaken, err := tx.chainHasTaken(r, s)
	if err != nil {
		return "", err
	}
	if isTaken {
		return repeated, nil
	}
	return "", nil
}

// signal adds an operator's signal. It is kept at once, so that a second operator is refused.
func (tx *Tx) signal(r Run, a RunAction) error {
	runKey := r.Key
	if a.namesChainOf(r) {
		runKey = r.chainKey()
	}
	payload, err := form.Signal{Run: runKey, Name: a.Signal, Data: []byte(a.Result)}.Encode()
	if err != nil {
		return db.Refuse("%s", err)
	}
	if _, err := form.ReadSignal(form.TicketSignal, payload); err != nil {
		return db.Refuse("%s", err)
	}
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	key := operatorKeyPrefix(r, a.Signal) + decimal(seq)
	added, err := tx.outbox.InsertTickets(outbox.NewTicket{AggregateID: r.AggregateID, EffectType: form.TicketSignal, Payload: payload, Key: key})
	if err != nil {
		return err
	}
	if added == 0 {
		return fmt.Errorf("add a signal: another ticket has the key %q", key)
	}
	if err := outbox.LogOnKey(tx.outbox, a.Who, "ticket added", key); err != nil {
		return err
	}
	t, _, err := outbox.TicketByKey(tx.outbox, key)
	if err != nil {
		return err
	}
	kept, err := tx.keptSignals([]string{r.Key})
	if err != nil {
		return err
	}
	filed := filedSignal{ticket: t.ID, runKey: r.Key, name: a.Signal, isKept: true}
	if err := tx.fileSignals([]filedSignal{filed}, discardedNamed(kept[r.Key], a.Signal)); err != nil {
		return err
	}
	if err := outbox.FollowClock(tx.outbox); err != nil {
		return err
	}
	return tx.signalsHaveCome([]Run{r}, []Run{r})
}
