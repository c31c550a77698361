package store

import (
	"strings"
	"testing"

	"comanda/schema/book"
	"comanda/schema/workflow"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
	"comanda/store/retain"
	"comanda/store/runs"
	"comanda/store/shop"
	"comanda/store/shop/shoptest"
)

// orderFlow is a flow that a rule starts for an order.
type orderFlow struct {
	flow
	order string
}

func acceptOrder(t *testing.T, order string, rules ...shop.Rule) orderFlow {
	d := workflow.Definition{Name: "flow", Steps: []workflow.Step{
		{Name: "pack", Effect: "pack", Undo: "unpack"},
		{Name: "ship", Effect: "ship", After: []string{"pack"}, Payload: `{to: .input.street}`, When: `.input.street != "abroad"`},
	}}
	return acceptOrderFor(t, d, order, rules...)
}

func acceptOrderFor(t *testing.T, d workflow.Definition, order string, rules ...shop.Rule) orderFlow {
	f := orderFlow{flow: newFlow(t, d), order: order}
	update(t, f.db, func(tx *outbox.Tx) error {
		if _, err := shop.In(tx).SetRules(rules, "test"); err != nil {
			return err
		}
		_, err := shop.In(tx).Record(shoptest.DecisionOf(shoptest.Pesos(order, "C", "5.00"), "A"))
		return err
	})
	f.moveTo("Tinoco")
	return f
}

var onAccepted = shop.Rule{On: "order.accepted", Ticket: "flow"}

func (f orderFlow) moveTo(street string) {
	details := shop.Details{Source: "shop", Sale: `{"line_items":[]}`, Buyer: `{"street":"` + street + `"}`}
	update(f, f.db, func(tx *outbox.Tx) error { return shop.In(tx).NoteDetails(f.order, details) })
}

func (f orderFlow) shopSays(word book.Says) {
	update(f, f.db, func(tx *outbox.Tx) error { return shop.In(tx).Remark(f.order, book.Remark{Says: word}) })
}

// send takes an effect's next ticket through the order's gate to a service that echoes it, with a plan before and after.
func (f orderFlow) send(effect string) outbox.Ticket {
	f.planAll()
	c := f.claim(effect, gate, 1)
	ticket := c.Tickets[0]
	why := view(f, f.db, func(tx *outbox.Tx) (outbox.Reason, error) { return shop.In(tx).AskGate(ticket) })
	if why == (outbox.Reason{}) {
		ticket.Payload = view(f, f.db, func(tx *outbox.Tx) (outbox.Outgoing, error) { return tx.Outgoing(ticket.ID, effect) }).Payload
		f.succeed(ticket)
	} else {
		update(f, f.db, func(tx *outbox.Tx) error {
			_, err := shop.In(tx).StopFor(c.Token, ticket, why)
			return err
		})
	}
	f.planAll()
	return ticket
}

func TestOrdersEndCancelsItsRun(t *testing.T) {
	f := acceptOrder(t, "H", onAccepted)
	f.start()
	f.send("pack")
	f.shopSays(book.Cancelled)
	f.send("unpack")
	f.is("cancelled pack:done unpack:done ship:discarded")
}

func TestRunOfAnOrderThatHasEnded(t *testing.T) {
	f := acceptOrder(t, "H", onAccepted, shop.Rule{On: "order.cancelled", Ticket: "flow"})
	f.shopSays(book.Cancelled)
	f.start()
	f.planAll()
	f.is("cancelled")

	f.start() // that of order.cancelled
	f.shopSays(book.OnHold)
	f.send("pack")
	f.send("ship")
	f.is("completed pack:done ship:done")
}

func TestStepsMeetTheGateOfTheirOrder(t *testing.T) {
	confirmed := func(order string) orderFlow {
		f := acceptOrder(t, order, onAccepted)
		f.start()
		f.shopSays(book.OnHold)
		stopped := f.send("pack")
		f.is("running pack:parked")
		update(t, f.db, func(tx *outbox.Tx) error {
			_, err := shop.Operator(tx).Act(stopped.ID, operator.TicketAction{Do: outbox.ActRetry, SendAgain: true, Who: "ana"})
			return err
		})
		f.send("pack")
		return f
	}
	f := confirmed(strings.Repeat("H", 80)) // the keys of its steps are hashed
	f.send("ship")
	f.is("completed pack:done ship:done")

	f = confirmed("H")
	f.shopSays(book.OffHold)
	f.shopSays(book.OnHold)
	f.send("ship")
	f.is("running pack:done ship:parked")
}

func TestRunKeepsItsBuyerApart(t *testing.T) {
	f := acceptOrder(t, "H", onAccepted)
	dropAddresses := func() {
		update(t, f.db, func(tx *outbox.Tx) error {
			_, err := retain.In(tx).DropAddresses("shop", tx.Now()+1, 10)
			return err
		})
	}
	f.start()
	dropAddresses() // the run still needs it
	sent := f.send("pack").Payload
	if !strings.HasPrefix(sent, `{"street":"Tinoco","`) {
		t.Errorf("the first step got %s", sent)
	}
	f.moveTo("Tinoco 2")
	waiter := shop.Waiter{Ticket: ticketWithKey(t, f.db, "comanda.step:flow%3Aorder.accepted%3AH:ship:0")}
	if !view(t, f.db, func(tx *outbox.Tx) (shop.Wait, error) { return shop.In(tx).StepWait(waiter) }).Waits() {
		t.Error("the step does not wait for its new payload")
	}
	sent = f.send("ship").Payload
	if sent != `{"to":"Tinoco 2"}` {
		t.Errorf("the step that was planned before the correction got %s", sent)
	}
	outboxtest.WantNumber(t, f.db, 0, `SELECT count(*) FROM outbox WHERE payload LIKE '%Tinoco%'`)

	story := view(t, f.db, func(tx *outbox.Tx) (runs.RunStory, error) { return runs.In(tx).RunStory(f.id) })
	if story.Steps[1].Result != `{"to":"…"}` {
		t.Errorf("pages show the result %s", story.Steps[1].Result)
	}
	ship := story.Steps[1].Ref
	paged := view(t, f.db, func(tx *outbox.Tx) (string, error) {
		page, err := runs.In(tx).StepResults(story, ship, 1)
		return page[ship], err
	})
	if paged != `{"to":"…"}` {
		t.Errorf("a page of results has %s", paged)
	}

	const copies = `SELECT (SELECT count(*) FROM private_payloads) + (SELECT count(result) FROM run_steps)`
	outboxtest.WantNumber(t, f.db, 4, copies)
	dropAddresses()
	outboxtest.WantNumber(t, f.db, 0, copies)
}

func TestInputForOnEndLacksTheBuyer(t *testing.T) {
	d := workflow.Definition{Name: "flow", OnEnd: "tell", OnEndInput: true, Steps: []workflow.Step{{Name: "pack", Effect: "pack"}}}
	f := acceptOrderFor(t, d, "H", onAccepted)
	f.start()
	sent := f.send("pack").Payload
	if !strings.Contains(sent, "Tinoco") {
		t.Fatalf("the step got %s", sent)
	}
	outboxtest.WantNumber(t, f.db, 1, `SELECT count(*) FROM outbox WHERE effect_type = 'tell' AND payload LIKE '%"input":{%"order_id":"H"%'`)
	outboxtest.WantNumber(t, f.db, 0, `SELECT count(*) FROM outbox WHERE payload LIKE '%Tinoco%'`)
}

func TestStepDoesNotFollowTheNewsThatShouldStopIt(t *testing.T) {
	f := acceptOrder(t, "H", onAccepted, shop.Rule{On: "order.changed", Ticket: "flow"}, shop.Rule{On: "order.cancelled", Ticket: "flow"})
	f.start()
	f.shopSays(book.OnHold)
	stopped := f.send("pack")
	f.is("running pack:parked")
	for _, want := range []string{"running pack:parked", "running pack:done ship:unsent"} { // the runs for the address and the hold
		f.start()
		f.send("pack")
		f.is(want)
	}
	f.shopSays(book.Cancelled)
	why := view(t, f.db, func(tx *outbox.Tx) (outbox.Reason, error) { return shop.In(tx).AskGate(stopped) })
	if !strings.HasPrefix(why.Detail, "this order was cancelled") {
		t.Errorf("after the cancellation the gate says %q", why.Detail)
	}
}

func TestStepThatNoLongerFitsTheBuyerAsksOnce(t *testing.T) {
	f := acceptOrder(t, "H", onAccepted)
	f.start()
	f.send("pack")
	f.moveTo("abroad")
	f.planAll()
	f.is("running pack:done ship:parked")
	ship := number(t, f.db, `SELECT id FROM outbox WHERE effect_type = 'ship'`)
	update(t, f.db, func(tx *outbox.Tx) error {
		_, err := shop.Operator(tx).Act(ship, operator.TicketAction{Do: outbox.ActRetry, SendAgain: true, Who: "ana"})
		return err
	})
	f.send("ship")
	f.is("completed pack:done ship:done")
}

func TestChildFollowsTheOrderOfItsParent(t *testing.T) {
	f := acceptOrder(t, "H", onAccepted)
	parent := workflow.Definition{Name: "flow", Steps: []workflow.Step{{Name: "lines", Workflow: "line", Payload: `{to: .input.street}`}}}
	line := packLine
	line.Again = ".input"
	f.compiled, _ = workflow.Compile(parent)
	update(t, f.db, func(tx *outbox.Tx) error {
		return runs.In(tx).SetWorkflows([]workflow.Definition{parent, line}, "test")
	})
	f.start()
	tree := family{f.flow}
	tree.settle()
	f.moveTo("Tinoco 2")
	tree.store(tree.plansOf("line")) // before its parent has rebuilt its input
	for range 2 {
		tree.settle()
		sent := f.send("pack").Payload
		if sent != `{"to":"Tinoco 2"}` {
			t.Errorf("the child's step got %s", sent)
		}
	}
	outboxtest.WantNumber(t, f.db, 0, `SELECT count(*) FROM outbox WHERE payload LIKE '%Tinoco%'`)
	f.shopSays(book.OnHold)
	tree.settle()
	f.send("pack")
	tree.settle()
	f.is("running lines:in_doubt")
	f.shopSays(book.Cancelled)
	tree.settle()
	f.is("cancelled lines:discarded")
}

func TestChainOfAnOrderGetsItsCorrectedAddress(t *testing.T) {
	f := acceptOrder(t, "H", onAccepted)
	d := workflow.Definition{Name: "flow", Again: ".input", Steps: []workflow.Step{{Name: "pack", Effect: "pack", Payload: ".input.street"}}}
	f.compiled, _ = workflow.Compile(d)
	update(t, f.db, func(tx *outbox.Tx) error { return runs.In(tx).SetWorkflows([]workflow.Definition{d}, "test") })
	f.start()
	f.send("pack")
	f.moveTo("Tinoco 2")
	sent := f.send("pack").Payload
	if sent != `"Tinoco 2"` {
		t.Errorf("the second run sent %s", sent)
	}
	outboxtest.WantNumber(t, f.db, 0, `SELECT count(*) FROM outbox WHERE payload LIKE '%Tinoco%'`)
	f.shopSays(book.Cancelled)
	f.planAll()
	outboxtest.WantNumber(t, f.db, 3, `SELECT iteration FROM runs WHERE state = 'cancelled'`)
}
