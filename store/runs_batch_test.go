package store

import (
	"fmt"
	"testing"

	"comanda/schema/workflow"
	"comanda/store/outbox"
	"comanda/store/outbox/form"
	"comanda/store/runs"
)

// waitingRuns has the runs flow:1 up to flow:n. Each waits for its payment, and has a child that waits for its label.
func waitingRuns(t *testing.T, n int) family {
	f := family{newFlow(t, workflow.Definition{Name: "flow", Deadline: "2h", Steps: []workflow.Step{
		{Name: "paid", Signal: "payment", Timeout: "1h", Undo: "unpack"},
		{Name: "line", Workflow: "line", Undo: "unpack"},
		{Name: "ship", Effect: "ship", After: []string{"paid", "line"}},
	}})}
	line := workflow.Definition{Name: "line", Steps: []workflow.Step{{Name: "labelled", Signal: "label", Pivot: true}}}
	update(t, f.db, func(tx *outbox.Tx) error {
		var starts []outbox.NewTicket
		for i := 1; i <= n; i++ {
			starts = append(starts, outbox.NewTicket{AggregateID: fmt.Sprint(i), EffectType: "flow", Payload: "{}", Key: fmt.Sprint("flow:", i)})
		}
		if _, err := tx.InsertTickets(starts...); err != nil {
			return err
		}
		return runs.In(tx).SetWorkflows([]workflow.Definition{line}, "test")
	})
	f.startClaimed("flow", f.claim("flow", outbox.InWorkflow, n))
	f.settle()
	return f
}

// event is a cancellation if it has no signal.
type event struct{ run, signal string }

func (f family) claimEvents(events []event) outbox.Claim {
	var tickets []outbox.NewTicket
	for i, e := range events {
		t := outbox.NewTicket{AggregateID: "ana", EffectType: "comanda.cancel", Key: fmt.Sprint("event:", i)}
		t.Payload = fmt.Sprintf(`{"run":%q}`, e.run)
		if e.signal != "" {
			t.EffectType = "comanda.signal"
			t.Payload = fmt.Sprintf(`{"run":%q,"signal":%q,"data":%d}`, e.run, e.signal, i)
		}
		tickets = append(tickets, t)
	}
	update(f, f.db, func(tx *outbox.Tx) error { _, err := tx.InsertTickets(tickets...); return err })
	return claim(f, f.db, outbox.ClaimRequest{Limit: len(events), Scope: outbox.Signals()})
}

func (f family) statementsOf(work func(*outbox.Tx) error) (n int) {
	update(f, f.db, func(tx *outbox.Tx) error {
		before := outbox.SQL(tx).Statements()
		err := work(tx)
		n = outbox.SQL(tx).Statements() - before
		return err
	})
	return n
}

func TestBatchOfEventsCostsNoStatementForEachRun(t *testing.T) {
	type cost struct{ signals, theirRead, timeouts int }
	costOf := func(n int) (c cost) {
		f := waitingRuns(t, 2*n)
		var payments []event
		for i := 1; i <= n; i++ {
			payments = append(payments, event{fmt.Sprint("flow:", i), "payment"})
		}
		claimed := f.claimEvents(payments)
		c.signals = f.statementsOf(func(tx *outbox.Tx) error { return runs.In(tx).DispatchSignals(claimed.Token, claimed.Tickets) })
		c.theirRead = f.statementsOf(func(tx *outbox.Tx) error { _, err := runs.In(tx).DueRuns("flow", 0, n); return err })
		f.exec(`UPDATE run_timers SET due_at = length_ms WHERE step = 'paid'`)
		c.timeouts = f.statementsOf(func(tx *outbox.Tx) error { _, err := runs.In(tx).FireTimersDueBy(2*n, tx.Now()); return err })
		f.settle()
		wantNumber(t, f.db, int64(n), `SELECT count(*) FROM run_steps WHERE step = 'paid' AND ticket_id IS NOT NULL`)
		wantNumber(t, f.db, int64(n), `SELECT count(*) FROM run_steps WHERE passed = 'timed_out'`)
		return c
	}
	one, many := costOf(1), costOf(32)
	if one != many {
		t.Errorf("the statements are %+v for one run, and %+v for 32", one, many)
	}
}

// outcome leaves out the times, which differ from one database to another.
func (f family) outcome() (text string) {
	for _, query := range []string{
		`SELECT idempotency_key, status, cause, cause_args, due_at > 0 FROM outbox ORDER BY id`,
		`SELECT run_id, step, due_at > length_ms FROM run_timers ORDER BY run_id, step`,
		`SELECT ticket_id, run_key, name, kept FROM run_signals ORDER BY ticket_id`,
		`SELECT id, state, cancelled, cancelled_late, order_cancelled, cancelled_by, due FROM runs ORDER BY id`,
		`SELECT run_id, step, undo, passed, ticket_id, result FROM run_steps ORDER BY run_id, step, undo`,
	} {
		answer, err := f.db.Query(f.Context(), query)
		if err != nil {
			f.Fatal(err)
		}
		text += fmt.Sprintln(answer.Rows)
	}
	return text
}

func TestOneBatchEndsLikeTwo(t *testing.T) {
	child := func(n int) string { return form.StepKeyPrefix(fmt.Sprint("flow:", n)) + "line:0" }
	events := []event{
		{"flow:1", "payment"}, {"flow:1", "payment"}, // two signals for one step
		{"flow:2", "payment"}, {"flow:2", ""},
		{"flow:3", ""}, {"flow:3", "payment"}, {"flow:3", ""},
		{child(4), "label"}, {"flow:4", ""}, // the child's pivot has its signal first
		{"flow:5", ""}, {child(5), "label"}, {child(5), ""},
		{"flow:6", "refund"},
		{"flow:9", "payment"}, {"flow:9", "payment"}, {"flow:9", ""}, {"flow:9", ""}, // it has not started
	}
	together, apart := waitingRuns(t, 6), waitingRuns(t, 6)
	for _, f := range []family{together, apart} {
		f.exec(`UPDATE run_timers SET due_at = length_ms WHERE step = ''`) // a signal in time restarts its run's deadline
	}
	claimed := together.claimEvents(events)
	update(t, together.db, func(tx *outbox.Tx) error { return runs.In(tx).DispatchSignals(claimed.Token, claimed.Tickets) })
	apart.dispatch(apart.claimEvents(events))
	for _, moment := range []string{"dispatch", "plans"} {
		if together.outcome() != apart.outcome() {
			t.Fatalf("after the %s, one batch has left\n%s\nand one event at a time\n%s", moment, together.outcome(), apart.outcome())
		}
		together.settle()
		apart.settle()
	}
	together.hasTicket("event:0", "done")
	together.hasTicket("event:1", "dead")
	together.hasTicket("event:7", "done")
	wantNumber(t, together.db, 1, `SELECT count(*) FROM runs WHERE workflow = 'line' AND state = 'completed'`)
}

func TestNextRunsOfOneBatch(t *testing.T) {
	f := family{newFlow(t, workflow.Definition{Name: "flow", Deadline: "1h", Again: ".input + 10", Steps: []workflow.Step{
		{Name: "paid", Signal: "payment"},
	}})}
	var payments []event
	for i := 1; i <= 3; i++ {
		f.add("flow", fmt.Sprint("flow:", i), fmt.Sprint(i))
		payments = append(payments, event{fmt.Sprint("flow:", i), "payment"})
	}
	f.startClaimed("flow", f.claim("flow", outbox.InWorkflow, 3))
	f.settle()
	f.dispatch(f.claimEvents(payments))
	f.settle()
	wantNumber(t, f.db, 3, `SELECT count(*) FROM runs AS first JOIN runs AS next ON next.id = first.next_id AND next.previous_id = first.id
		JOIN outbox ON outbox.id = next.id JOIN run_timers ON run_id = next.id AND step = ''
		WHERE status = 'done' AND next.first_key = 'flow:' || (CAST(payload AS BIGINT) - 10)`)
}
