package prove

import (
	"context"
	"fmt"
	"net/http"
)

// prepaidCase is a checkout that waits for its payment.
type prepaidCase struct {
	checkoutCase
	workflow string
	paysAt   string // the state of the run and its step in which the buyer pays
	points   []string
}

var prepaidCases = []prepaidCase{
	{checkoutCase{says: "workflow.paid", trail: "reserve ship", state: "completed"}, "prepaid", "running waiting",
		[]string{"signal.before_write", "signal.after_commit"}},
	{checkoutCase{says: "workflow.paid-late", trail: "reserve free void", state: "rolled_back"}, "expiring", "rolled_back timed_out",
		[]string{"timeout.before_write", "timeout.after_commit", "signal.before_write", "signal.after_commit"}},
}

// killAroundPayment gives each crash point a run of its own.
func (w *workflowProof) killAroundPayment(ctx context.Context, c prepaidCase) error {
	w.say(c.says)
	for _, point := range c.points {
		end := checkoutEnd{cart: w.services.newCart("", false)}
		if err := w.addTicket(ctx, c.workflow, end.cart, fmt.Sprintf(`{"cart":%q}`, end.cart)); err != nil {
			return err
		}
		for _, plan := range []string{point + ":1", ""} {
			if err := w.relayUntilPaid(ctx, c, end.cart, plan); err != nil {
				return fmt.Errorf("with a kill at %s: %w", point, err)
			}
		}
		end.cartRecord = w.services.recordOf(end.cart)
		w.kills++
		w.countWrongCalls(c.checkoutCase, end)
		w.expect(w.text("c.killed", "Point", point), end.trail, c.trail)
	}
	return nil
}

// relayUntilPaid runs one relay, and plays the buyer meanwhile. With a crash plan the relay must die, and without one the run must end.
func (w *workflowProof) relayUntilPaid(ctx context.Context, c prepaidCase, cart, plan string) error {
	relay, err := w.Relay("relay", plan)
	if err != nil {
		return err
	}
	want := c.state + " done"
	if plan != "" {
		relay.ExpectEnd()
		want = "killed"
	}
	watch := func(ctx context.Context, query string) (string, error) {
		if relay.HasDied() {
			return "killed", nil
		}
		state, err := w.Query(ctx, query)
		if err != nil {
			return "", err
		}
		if state != c.paysAt {
			return state, nil
		}
		id := w.services.pay(cart) // it may be repeated, like a webhook
		return state, w.addTicket(ctx, "comanda.signal", id, fmt.Sprintf(`{"run":%q,"signal":"payment","data":{"id":%q}}`, cart, id))
	}
	query := fmt.Sprintf(`SELECT state || ' ' || status FROM runs_v JOIN run_steps_v ON run_id = id
WHERE idempotency_key = '%s' AND step = 'charge' AND undo = 0`, cart)
	if err := w.poll(ctx, watch, query, want); err != nil {
		return err
	}
	if plan != "" {
		return nil
	}
	return relay.EndGently(ctx)
}

func (w *workflowProof) addTicket(ctx context.Context, effectType, key, payload string) error {
	body := fmt.Sprintf(`{"effect_type":%q,"aggregate_id":%q,"idempotency_key":%[2]q,"payload":%s}`, effectType, key, payload)
	return w.Client.Call(ctx, http.MethodPost, w.server.URL+"/api/tickets", body, nil)
}
