package main

import (
	"context"
	"database/sql"
	"fmt"
	"slices"
	"time"
)

// approval is a request, a wait for a signal, and a request with the signal's data.
type approval struct{ hook }

const approvalSignal = "approved"

func (approval) workflow() string {
	return `
[[workflow.flow.step]]
name = "ask"
effect = "hook"

[[workflow.flow.step]]
name = "wait"
after = ["ask"]
signal = "` + approvalSignal + `"
timeout = "1h"

[[workflow.flow.step]]
name = "act"
after = ["wait"]
effect = "hook"
payload = ".steps.wait"
`
}

func (approval) steps(run string) []string { return []string{run, run + nextMark} }

// signaller is a courier whose runs can wait for a signal.
type signaller interface {
	// signal approves the runs in one transaction, and returns the time at which it began to commit.
	signal(ctx context.Context, runs []string) (time.Time, error)
}

const insertSignal = `INSERT INTO outbox (effect_type, aggregate_id, payload, idempotency_key) VALUES ('comanda.signal', $1, $2, $3)`

func (c *comandaCourier) signal(ctx context.Context, runs []string) (began time.Time, err error) {
	err = inTx(ctx, c.application, func(tx *sql.Tx) error {
		insert, err := tx.PrepareContext(ctx, insertSignal)
		if err != nil {
			return err
		}
		for _, run := range runs {
			payload := fmt.Sprintf(`{"run":%q,"signal":%q,"data":%s}`, "flow:"+run, approvalSignal, newJob(run+nextMark).Body)
			if _, err := insert.ExecContext(ctx, run, payload, "signal:"+run); err != nil {
				return err
			}
		}
		began = time.Now()
		return nil
	})
	return began, err
}

// actsOf names the requests that follow the runs' signals.
func actsOf(runs []string) (acts []string) {
	for _, run := range runs {
		acts = append(acts, run+nextMark)
	}
	return acts
}

// timeToLast commits for all runs at once, and returns the time until the last of the requests has arrived. Only those are
// expected, so a run that does not wait for its signal ends the trial.
func timeToLast(ctx context.Context, r *receiver, commit committer, runs, requests []string) (time.Duration, error) {
	r.expectRequests(requests)
	began, err := commit(ctx, runs)
	if err != nil {
		return 0, err
	}
	if err := r.await(ctx, began.Add(patience)); err != nil {
		return 0, err
	}
	return slices.Max(r.since(began, requests...)), nil
}

// approveAll starts runs, and signals them once all have made their first request. It returns the time that both halves took.
func approveAll(ctx context.Context, c courier, r *receiver, runs []string) (time.Duration, error) {
	toAsk, err := timeToLast(ctx, r, c.commit, runs, runs)
	if err != nil {
		return 0, err
	}
	toAct, err := timeToLast(ctx, r, c.(signaller).signal, runs, actsOf(runs))
	return toAsk + toAct, err
}

// signalBacklog counts runs a second. All of them wait at the same time.
func signalBacklog(d delivery) trial {
	return d.trial("signalled runs/s", func(ctx context.Context, b bench, c courier, r *receiver) (float64, error) {
		runs := newNames(max(b.deliveries/5, 1))
		took, err := approveAll(ctx, c, r, runs)
		return float64(len(runs)) / took.Seconds(), err
	})
}

// signalLatency is the median time from a lone signal's COMMIT to the next request.
func signalLatency(d delivery) trial {
	return d.trial("ms from a signal's COMMIT to arrival", func(ctx context.Context, b bench, c courier, r *receiver) (float64, error) {
		runs := newNames(int(b.limit/meanGap) + 1)
		if _, err := timeToLast(ctx, r, c.commit, runs, runs); err != nil {
			return 0, err
		}
		time.Sleep(b.limit / 10) // the last runs begin to wait
		return medianLatency(ctx, r, c.(signaller).signal, runs, actsOf(runs))
	})
}
