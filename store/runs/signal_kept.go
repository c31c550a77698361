package runs

import (
	"maps"
	"slices"

	"comanda/schema/workflow"
	"comanda/store/db"
)

// This file has the table run_signals, and the steps that its signals are for.

// keptSignal is a row of run_signals that is marked as kept.
type keptSignal struct {
	ticket int64
	name   string
	isOpen bool // an operator's discard leaves the mark as it is
}

const sqlKept = `SELECT run_key, ticket_id, name,
	coalesce((SELECT status IN ('pending', 'processing') FROM outbox WHERE id = ticket_id), FALSE)
	FROM run_signals WHERE run_key` + inKeys + ` AND kept = 1 ORDER BY name, ticket_id`

// keptSignals returns them by the keys of their runs.
func (tx *Tx) keptSignals(runKeys []string) (map[string][]keptSignal, error) {
	kept := map[string][]keptSignal{}
	err := tx.sql.Each(sqlKept, []any{db.TextList(runKeys)}, func(scan func(...any) error) error {
		var runKey string
		var k keptSignal
		err := scan(&runKey, &k.ticket, &k.name, &k.isOpen)
		kept[runKey] = append(kept[runKey], k)
		return err
	})
	return kept, err
}

func (tx *Tx) keptNames(runKey string) ([]string, error) {
	kept, err := tx.keptSignals([]string{runKey})
	return openNames(kept[runKey]), err
}

func openNames(kept []keptSignal) (names []string) {
	for _, k := range kept {
		if k.isOpen {
			names = append(names, k.name)
		}
	}
	return names
}

func discardedNamed(kept []keptSignal, name string) (tickets []int64) {
	for _, k := range kept {
		if k.name == name && !k.isOpen {
			tickets = append(tickets, k.ticket)
		}
	}
	return tickets
}

// filedSignal is a new row of run_signals.
type filedSignal struct {
	ticket       int64
	runKey, name string
	isKept       bool
}

const (
	sqlFileSignals = `INSERT INTO run_signals (ticket_id, run_key, name, kept)
	SELECT CAST(value ->> 0 AS BIGINT), value ->> 1, value ->> 2, CAST(value ->> 3 AS BIGINT)` + db.InRows + `
	ON CONFLICT (ticket_id) DO UPDATE SET run_key = excluded.run_key, name = excluded.name, kept = excluded.kept`
	sqlStopKeeping = `UPDATE run_signals SET kept = 0 WHERE ticket_id` + inList
)

// fileSignals takes the mark from the discarded signals that these replace, since an operator may take such a discard back.
func (tx *Tx) fileSignals(all []filedSignal, replaced []int64) error {
	if err := tx.doForAll(sqlStopKeeping, replaced); err != nil {
		return err
	}
	var rows [][]string
	for _, s := range all {
		rows = append(rows, []string{decimal(s.ticket), s.runKey, s.name, bit(s.isKept)})
	}
	return tx.sql.ExecRows(sqlFileSignals, rows)
}

// signalOfRun is a signal's name in a run that has started.
type signalOfRun struct {
	run  Run
	name string
}

// signalStep is the step that waits for a signal.
type signalStep struct {
	workflow.Step                 // the zero value if no step does
	status        workflow.Status // "" before it has begun
}

// whyUntaken returns why no plan of a run can take the step's signal, or "". The run's next plan knows more.
func (s signalStep) whyUntaken(r Run, hasEarlier bool) workflow.Untaken {
	isOpen := !r.isClosed()
	if s.OnlyWakes { // it has no undo for which a rollback would be taken up again
		isOpen = !r.State.Ended()
	}
	prospects := workflow.Prospects{GoesOn: isOpen, MayRollBack: isOpen, HasNextRun: isOpen, HasEarlier: hasEarlier}
	return prospects.WhyUntaken(s.Step, s.status)
}

func mayTakeSignal(step workflow.Status) bool { return step == "" || step == workflow.Waiting }

const sqlSignalSteps = `SELECT CAST(value ->> 2 AS BIGINT),
	coalesce((SELECT CASE WHEN ticket_id IS NULL THEN passed ELSE '` + string(workflow.Done) + `' END
	FROM run_steps WHERE run_id = CAST(value ->> 0 AS BIGINT) AND step = value ->> 1 AND undo = 0 AND item = 0), '')` + db.InRows

// stepsFor returns the step of each signal.
func (tx *Tx) stepsFor(signals []signalOfRun) ([]signalStep, error) {
	if len(signals) == 0 {
		return nil, nil
	}
	defined, err := tx.definedSteps(signals)
	if err != nil {
		return nil, err
	}
	var rows [][]string
	for i, s := range signals {
		rows = append(rows, []string{decimal(s.run.ID), defined[i].Name, decimal(i)})
	}
	steps := make([]signalStep, len(signals))
	err = tx.sql.Each(sqlSignalSteps, []any{db.RowList(rows)}, func(scan func(...any) error) error {
		var i int
		var status workflow.Status
		if err := scan(&i, (*string)(&status)); err != nil {
			return err
		}
		steps[i] = signalStep{Step: defined[i], status: status}
		return nil
	})
	return steps, err
}

// definedSteps has the zero value for a signal that no step waits for.
func (tx *Tx) definedSteps(signals []signalOfRun) ([]workflow.Step, error) {
	isNeeded := map[string]bool{}
	for _, s := range signals {
		isNeeded[s.run.digest] = true
	}
	digests := slices.Sorted(maps.Keys(isNeeded))
	definitions, err := db.Map(tx.sql, digests, tx.WorkflowDefinition)
	if err != nil {
		return nil, err
	}
	steps := make([]workflow.Step, len(signals))
	for i, s := range signals {
		steps[i] = definitions[slices.Index(digests, s.run.digest)].StepFor(s.name)
	}
	return steps, nil
}

// answeredSteps names, by their runs' ids, the waiting steps with a signal that only lacks its plan.
func (tx *Tx) answeredSteps(runs []Run) (map[int64][]string, error) {
	var keys []string
	for _, r := range runs {
		keys = append(keys, r.Key)
	}
	kept, err := tx.keptSignals(keys)
	if err != nil {
		return nil, err
	}
	var signals []signalOfRun
	for _, r := range runs {
		for _, name := range openNames(kept[r.Key]) {
			signals = append(signals, signalOfRun{run: r, name: name})
		}
	}
	steps, err := tx.stepsFor(signals)
	answered := map[int64][]string{}
	for i, step := range steps {
		if step.status == workflow.Waiting && !signals[i].run.isClosed() {
			answered[signals[i].run.ID] = append(answered[signals[i].run.ID], step.Name)
		}
	}
	return answered, err
}
