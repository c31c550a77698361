package main

import (
	"context"
	"database/sql"
	"fmt"
	"math/rand/v2"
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

// approveAll starts runs, signals them so long after the last has made its first request, and awaits their second ones. It
// returns the time from each of the two COMMITs to the last arrival that it has caused.
func approveAll(ctx context.Context, c courier, r *receiver, runs []string, pause time.Duration) (toAsk, toAct time.Duration, err error) {
	var acts []string
	for _, run := range runs {
		acts = append(acts, run+nextMark)
	}
	phase := func(commit func(context.Context, []string) (time.Time, error), requests []string) (time.Duration, error) {
		r.expectRequests(requests) // so a request that does not wait for its signal ends the trial
		began, err := commit(ctx, runs)
		if err != nil {
			return 0, err
		}
		if err := r.await(ctx, began.Add(patience)); err != nil {
			return 0, err
		}
		return slices.Max(r.since(began, requests...)), nil
	}
	toAsk, err = phase(c.commit, runs)
	if err != nil {
		return 0, 0, err
	}
	time.Sleep(pause)
	toAct, err = phase(c.(signaller).signal, acts)
	return toAsk, toAct, err
}

// signalBacklog counts runs a second. All of them wait at the same time.
func signalBacklog(d delivery) trial {
	return d.trial("signalled runs/s", func(ctx context.Context, b bench, c courier, r *receiver) (float64, error) {
		runs := newNames(max(b.deliveries/5, 1))
		toAsk, toAct, err := approveAll(ctx, c, r, runs, 0)
		return float64(len(runs)) / (toAsk + toAct).Seconds(), err
	})
}

// signalLatency is the median time from a lone signal's COMMIT to the next request. The pauses are random, since even ones could
// keep step with a poll.
func signalLatency(d delivery) trial {
	return d.trial("ms from a signal's COMMIT to arrival", func(ctx context.Context, b bench, c courier, r *receiver) (float64, error) {
		pauses := rand.New(rand.NewPCG(1, 2))
		var latencies []float64
		for began := time.Now(); time.Since(began) < b.limit; {
			pause := time.Duration(20+pauses.IntN(100)) * time.Millisecond
			_, toAct, err := approveAll(ctx, c, r, newNames(1), pause)
			if err != nil {
				return 0, err
			}
			latencies = append(latencies, milliseconds(toAct))
		}
		return median(latencies), nil
	})
}
