package metrics

import (
	"time"

	"comanda/handlers/acts/runview"
	"comanda/schema/health"
	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/trend"
	"comanda/store/views"
)

var waitCauses = []workflow.WaitCause{
	workflow.WaitsRestored, workflow.WaitsInDoubt, workflow.WaitsParked, workflow.WaitsRefused,
	workflow.WaitsMissingResult, workflow.WaitsExpression, workflow.WaitsNoEffect, workflow.WaitsKeyTaken,
	workflow.WaitsMemory, workflow.WaitsCrashes,
	workflow.WaitsIrreversible, workflow.WaitsLatePivot, workflow.WaitsCatchUp, workflow.WaitsChildFailed, workflow.WaitsTreeLimit,
	workflow.WaitsStalled, workflow.WaitsBlocked, workflow.WaitsUncompensated,
}

// runCounts are the figures of the workflows. A database without any has only the series of signals without a run.
type runCounts struct {
	workflows      []workflow.Definition
	byState        []runs.RunCount
	waiting        []runs.WaitingRuns
	awaitingSignal map[string]runs.WaitingSteps
	rejected       map[string]int64
	spikes         health.List
	oldest         map[string]time.Duration
	queued         map[string]runs.QueuedRuns
	oldDefinitions map[string]int64
	withoutRun     runs.SignalsWithoutRun
}

func (r *runCounts) read(tx *outbox.Tx) error {
	return tx.Together(db.Into(&r.workflows, runs.In(tx).Workflows), db.Into(&r.byState, runs.In(tx).RunCounts), db.Into(&r.waiting, runs.In(tx).CountWaitingRuns),
		db.Into(&r.awaitingSignal, runs.In(tx).CountWaitingSteps), db.Into(&r.rejected, views.In(tx).HandledRejections),
		db.Into(&r.spikes, trend.In(tx).Spikes), db.Into(&r.oldest, runs.In(tx).OldestRunAges), db.Into(&r.withoutRun, runs.In(tx).CountSignalsWithoutRun),
		db.Into(&r.queued, runs.In(tx).CountQueuedRuns), db.Into(&r.oldDefinitions, runs.In(tx).CountOldDefinitions))
}

// collect gives each state and each cause a series, also at 0, so that an alert on it ends.
func (r runCounts) collect(gauge func(name string, value float64, labels ...string)) {
	gauge("signals_without_run", float64(r.withoutRun.N))
	for effect, n := range r.rejected {
		gauge("steps_rejected", float64(n), effect)
	}
	for _, spike := range r.spikes {
		gauge("failure_spike", 1, spike.Subject)
	}
	type series struct{ workflow, label string }
	inState := map[series]int64{}
	for _, c := range r.byState {
		inState[series{c.Workflow, string(c.State)}] = c.N
	}
	waiting := map[series]int64{}
	for _, w := range r.waiting {
		waiting[series{w.Workflow, string(w.Cause)}] = w.N
	}
	for _, w := range r.workflows {
		for _, state := range runview.States {
			gauge("runs", float64(inState[series{w.Name, string(state)}]), w.Name, string(state))
		}
		gauge("runs_oldest_unfinished_seconds", r.oldest[w.Name].Seconds(), w.Name)
		gauge("runs_old_definition", float64(r.oldDefinitions[w.Name]), w.Name)
		gauge("runs_queued", float64(r.queued[w.Name].N), w.Name)
		gauge("runs_oldest_queued_seconds", r.queued[w.Name].OldestAge.Seconds(), w.Name)
		gauge("steps_awaiting_signal", float64(r.awaitingSignal[w.Name].N), w.Name)
		gauge("steps_past_timeout", float64(r.awaitingSignal[w.Name].Overdue), w.Name)
		for _, cause := range waitCauses {
			gauge("runs_waiting", float64(waiting[series{w.Name, string(cause)}]), w.Name, string(cause))
		}
	}
}
