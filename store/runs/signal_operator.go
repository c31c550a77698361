package runs

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
)

// refusalOfSignal refuses what would be a dead letter or be compensated or ignored, since an operator is there to hear that.
func (tx *Tx) refusalOfSignal(r Run, a RunAction) (string, error) {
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

// refusalOfNewSignal also keeps an operator from overtaking the application's own signal while no relay runs.
func (tx *Tx) refusalOfNewSignal(r Run, a RunAction) (string, error) {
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
	refusal, err := tx.refusalOfSignal(r, a)
	if err != nil {
		return "", err
	}
	data := []byte(cmp.Or(a.Result, "null"))
	if refusal != "" || !json.Valid(data) { // signal refuses invalid data
		return refusal, nil
	}
	return tx.refusalOfData(r, form.Signal{Name: a.Signal, Data: data})
}

// refusalOfData refuses a payment that has come before.
func (tx *Tx) refusalOfData(r Run, s form.Signal) (string, error) {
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

// An operator can't know the idempotency key of an overdue webhook, so only its data shows that both tell of one payment.
// The functions below find such pairs, in either order.

// repeated is why an operator's signal is refused when its chain has the same one already.
const repeated = "repeated_signal"

// operatorKeyPrefix begins the keys of the operators' signals to a chain, so that one index lookup finds them all.
func operatorKeyPrefix(r Run, signal string) string {
	return form.Key(form.TicketSignal, decimal(r.first), signal) + ":"
}

func isFromOperator(t outbox.Ticket) bool { return strings.HasPrefix(t.Key, form.TicketSignal+":") }

// hasID reports whether a signal's data names one event. Without an id, equal data may well be a second payment.
func hasID(data []byte) bool {
	var members map[string]json.RawMessage
	_ = json.Unmarshal(data, &members) // what is no object has no id
	id := string(members["id"])
	return id != "" && id != "null" && id != `""`
}

// isSameSignal compares a signal with the payload of another's ticket, and with the data that its step has now, which an operator may
// have replaced.
func isSameSignal(s form.Signal, payload, dataOfStep string) bool {
	other, err := form.ReadSignal(form.TicketSignal, payload)
	if err != nil { // it was erased or damaged
		return false
	}
	return other.Name == s.Name && (isSameJSON(other.Data, s.Data) || isSameJSON([]byte(dataOfStep), s.Data))
}

// The operators' signals with keys from $1 to $2 that are kept, taken or compensated, and have had no repeat.
const sqlSignalsWithoutRepeat = `SELECT id, payload, coalesce((SELECT result FROM run_steps WHERE ticket_id = outbox.id), '')
	FROM outbox WHERE idempotency_key BETWEEN $1 AND $2
	AND coalesce((SELECT 1 FROM run_steps WHERE ticket_id = outbox.id),
		(SELECT 1 FROM run_signals WHERE ticket_id = outbox.id AND kept = 1 AND outbox.status IN ('pending', 'processing'))) IS NOT NULL
	AND (SELECT 1 FROM operator_log WHERE subject = 'ticket ' || outbox.id
		AND act = '` + string(outbox.LogSignalRepeated) + `' LIMIT 1) IS NULL`

// findOriginal returns the ticket of the operator's signal that a dispatch repeats, or 0. A webhook follows its key to a rerun,
// so the chains that were rerun count too.
func (tx *Tx) findOriginal(d *dispatch) (int64, error) {
	if !d.hasID || isFromOperator(d.ticket) {
		return 0, nil
	}
	chains, err := tx.earlierRuns(d.run.chainKey())
	if err != nil {
		return 0, err
	}
	if d.run.ID != 0 {
		chains = append(chains, d.run)
	}
	for _, r := range chains {
		prefix := operatorKeyPrefix(r, d.Name)
		bounds := []any{prefix + "0", prefix + ":"} // the colon follows the digits
		originals, err := tx.sameSignals(d.Signal, sqlSignalsWithoutRepeat, bounds)
		if err != nil {
			return 0, err
		}
		if len(originals) > 0 {
			return slices.Min(originals), nil
		}
	}
	return 0, nil
}

// noteRepeat uses an operator's signal up. The log outlives the repeat's ticket, which may be pruned before the run.
func (tx *Tx) noteRepeat(original int64, repeat outbox.Ticket) error {
	return outbox.LogAs(tx.outbox, "comanda", outbox.LogSignalRepeated, outbox.TicketSubject(original), repeat.Key)
}

// The signals that were taken, kept or compensated by the run with the key $1, and by those with keys from $2 to $3.
const sqlSignalsOfChain = `SELECT signal.id, signal.payload, coalesce(run_steps.result, '') FROM outbox AS start
	JOIN run_steps ON run_id = start.id JOIN outbox AS signal ON signal.id = coalesce(ticket_id, kept_ticket)
	WHERE (start.idempotency_key = $1 OR start.idempotency_key BETWEEN $2 AND $3) AND signal.effect_type || '' = '` + form.TicketSignal + `'`

const sqlSignalsOfChainExcept = sqlSignalsOfChain + ` AND start.id + 0 <> $4`

// chainHasTaken reports whether any run of a chain has taken or compensated a signal with the same name and data, also before a rerun.
// It leaves out the very runs that were rerun, since an operator may have to give the rerun a payment that has stayed.
func (tx *Tx) chainHasTaken(r Run, s form.Signal) (bool, error) {
	if !hasID(s.Data) {
		return false, nil
	}
	rerun, err := tx.earlierRuns(r.chainKey())
	if err != nil {
		return false, err
	}
	for _, last := range append(rerun, r) {
		leftOut := last.ID
		if last.ID == r.ID {
			leftOut = 0
		}
		low, high := form.NextRunKeyRange(last.chainKey())
		taken, err := tx.sameSignals(s, sqlSignalsOfChainExcept, []any{last.chainKey(), low, high, leftOut})
		if err != nil {
			return false, err
		}
		if len(taken) > 0 {
			return true, nil
		}
	}
	return false, nil
}

// sameSignals runs a query for the ids and payloads of tickets with their steps' data, and returns the ids of those that equal a signal.
func (tx *Tx) sameSignals(s form.Signal, query string, args []any) (ids []int64, err error) {
	err = tx.sql.Each(query, args, func(scan func(...any) error) error {
		var id int64
		var payload, dataOfStep string
		err := scan(&id, &payload, &dataOfStep)
		if err != nil {
			return err
		}
		if isSameSignal(s, payload, dataOfStep) {
			ids = append(ids, id)
		}
		return nil
	})
	return ids, err
}
