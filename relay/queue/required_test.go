package queue_test

import (
	"context"
	"testing"

	"comanda/relay/queue"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
)

type pricedLine struct {
	SKU    string `json:"sku"`
	Amount int    `json:"amount"`
}

// misspelt gives a line without its amount, in a way that Open can't see.
const misspelt = `[1] | map({sku: "mug", amuont: 4200}) | first`

func TestRunWaitsForAMissingMember(t *testing.T) {
	pay := nothing[pricedLine]("pay")
	done := nothing[any]("done")
	reject := queue.NewEffect("reject", func(context.Context, queue.Ticket[any]) error { return queue.ErrPermanent }, nil)
	child := &queue.Workflow[pricedLine, any]{Name: "child", Steps: []queue.Step{{Name: "a", Do: done}}}
	for name, steps := range map[string][]queue.Step{
		"step":  {{Name: "a", Do: pay, Payload: misspelt}},
		"child": {{Name: "a", Do: child, Payload: misspelt}},
		"undo":  {{Name: "a", Do: done, Undo: pay, UndoPayload: misspelt}, {Name: "b", After: []string{"a"}, Do: reject}},
	} {
		t.Run(name, func(t *testing.T) {
			flow := &queue.Workflow[int, any]{Name: "w", Steps: steps}
			database := storetest.Path(t)
			q := open(t, queue.Config{Database: database, Tasks: []queue.Task{flow}})
			q.Start()
			run := flow.Run(q, "1")
			must(run.Start(t.Context(), nil, 0, nil))
			wantError(t, errOf(run.Await(t.Context())), queue.ErrNeedsOperator, "it has no member amount")
			wantText(t, rows(t, database, `SELECT count(*) FROM outbox WHERE effect_type IN ('pay', 'child')`), "[[0]]")
		})
	}
}

func TestStepThatAnotherProgramPlannedNeedsItsMembers(t *testing.T) {
	database := storetest.Path(t)
	paidBy := func(pay queue.Task) *queue.Workflow[int, any] {
		return &queue.Workflow[int, any]{Name: "w", Steps: []queue.Step{{Name: "a", Do: pay, Payload: misspelt}}}
	}
	untyped := paidBy(nothing[any]("pay"))
	planner := open(t, queue.Config{Database: database, Tasks: []queue.Task{untyped}})
	command(t, database, "targets", "pause", "pay")
	planner.Start()
	must(untyped.Run(planner, "1").Start(t.Context(), nil, 0, nil))
	var steps []queue.TicketInfo
	testrun.Await(t, "the step's ticket", func() bool {
		steps = must(planner.Tickets(t.Context(), queue.TicketFilter{Task: "pay"}))
		return len(steps) > 0
	})
	noError(t, planner.Close())

	command(t, database, "targets", "resume", "pay")
	q := open(t, queue.Config{Database: database, Tasks: []queue.Task{paidBy(nothing[pricedLine]("pay"))}})
	q.Start()
	wantText(t, awaitState(t, q, steps[0].Key, "review").Detail, "it has no member amount")
}

func TestPlainTicketNeedsItsMembers(t *testing.T) {
	database := storetest.Path(t)
	untyped := nothing[map[string]string]("pay")
	sender := open(t, queue.Config{Database: database, Tasks: []queue.Task{untyped}})
	must(untyped.Add(t.Context(), sender, nil, queue.Ticket[map[string]string]{Key: "1", Payload: map[string]string{"sku": "mug"}}))
	q := open(t, queue.Config{Database: database, Tasks: []queue.Task{nothing[pricedLine]("pay")}})
	q.Start()
	wantText(t, awaitState(t, q, "1", "review").Detail, "it has no member amount")
	noError(t, q.Close())

	type optionalAmount struct {
		SKU    string `json:"sku"`
		Amount int    `json:"amount,omitempty"`
	}
	fixed := open(t, queue.Config{Database: database, Tasks: []queue.Task{nothing[optionalAmount]("pay")}})
	fixed.Start()
	awaitState(t, fixed, "1", "done")
}

// Once the run has ended, no refresh could fix its output.
func TestRunWaitsForAnOutputThatItsOnEndTakes(t *testing.T) {
	flow := &queue.Workflow[int, pricedLine]{Name: "w", Steps: []queue.Step{{Name: "a", Do: nothing[any]("a")}},
		Output: misspelt, OnEnd: nothing[queue.End[pricedLine]]("ended")}
	q := open(t, queue.Config{Database: storetest.Path(t), Tasks: []queue.Task{flow}})
	q.Start()
	run := flow.Run(q, "1")
	must(run.Start(t.Context(), nil, 0, nil))
	wantError(t, errOf(run.Await(t.Context())), queue.ErrNeedsOperator, "it has no member output.amount")
}
