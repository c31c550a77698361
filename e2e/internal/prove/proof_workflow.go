package prove

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"comanda/e2e/internal/harness"
)

const claimWorkflow message = "workflow.claim"

// checkoutCase is one way in which a checkout ends.
type checkoutCase struct {
	says    message
	refused string // the step that its service refuses, or ""
	trail   string // that the services must see
	state   string
}

var checkoutCases = []checkoutCase{
	{says: "workflow.completes", trail: "reserve charge ship", state: "completed"},
	{says: "workflow.declined", refused: "charge", trail: "reserve (charge) free", state: "rolled_back"},
	{says: "workflow.undeliverable", refused: "ship", trail: "reserve charge (ship) void free", state: "rolled_back"},
}

// runCrashPoints are all that a run without signals passes.
var runCrashPoints = []string{"relay.claimed", "plan.before_write", "plan.after_commit", "effect.before_send", "effect.after_send"}

// mostPasses is far more than one checkout passes any crash point.
const mostPasses = 40

// workflowProof is proof workflow under way. Its server has no relay, and takes the requests of the application and the operator.
type workflowProof struct {
	*Proof
	services *checkoutServices
	server   *harness.Child

	kills, reviews, lost, doubled int
}

// checkoutEnd is how one checkout has gone.
type checkoutEnd struct {
	cartRecord
	cart     string
	killed   bool
	reviewed []string // the steps that the operator has resolved
}

func proveWorkflow(ctx context.Context, p *Proof) error {
	services, err := openCheckoutServices(p)
	if err != nil {
		return err
	}
	defer services.close()
	w := &workflowProof{Proof: p, services: services}
	w.say("workflow.setup")
	w.server, err = w.Serve("", "--no-relay")
	if err != nil {
		return err
	}

	w.say("workflow.method")
	for _, c := range checkoutCases {
		if err := w.killEverywhere(ctx, c); err != nil {
			return err
		}
	}
	w.say("workflow.review", "Reviews", w.reviews)
	for _, c := range prepaidCases {
		if err := w.killAroundPayment(ctx, c); err != nil {
			return err
		}
	}
	if err := w.control(ctx); err != nil {
		return err
	}

	w.say("workflow.end")
	w.measure(ctx, "measure.open-runs", `SELECT count(*) FROM runs_v WHERE ended_at IS NULL OR waits_for <> '';`, "0")
	w.measure(ctx, "measure.open-steps", `SELECT count(*) FROM outbox WHERE status NOT IN ('done', 'discarded');`, "0")
	w.Invariants(ctx)
	w.faults = append(w.faults, FaultSummary{Class: w.text("faults.workflow"), Tried: w.kills, Lost: w.lost, Doubled: w.doubled,
		Recovered: w.text("world.wait", "Review", w.reviews)})
	return errors.Join(w.CloseFile(), w.EndAll(ctx, w.server))
}

const workflowRow = "%7v %6v %13v"

// killEverywhere prints a table with a row for each crash point.
func (w *workflowProof) killEverywhere(ctx context.Context, c checkoutCase) error {
	w.say(c.says)
	end, err := w.checkOut(ctx, w.services.newCart(c.refused, false), "")
	if err != nil {
		return err
	}
	w.expect(w.text("workflow.no-kill"), end.trail, c.trail)
	w.judge(ctx, c, end, "")

	head := fmt.Sprintf(workflowRow, w.text("workflow.head-kills"), w.text("workflow.head-right"), w.text("workflow.head-review"))
	w.add(Step{Text: fmt.Sprintf("%-21s", w.text("c.head-point")), Answer: head, row: true, OK: true})
	for _, point := range runCrashPoints {
		if err := w.killAtEachPass(ctx, c, point); err != nil {
			return err
		}
	}
	return nil
}

// killAtEachPass kills a relay the first time that it passes a point, the next relay the second time, and so on, until a
// checkout ends without a kill.
func (w *workflowProof) killAtEachPass(ctx context.Context, c checkoutCase, point string) error {
	var kills, right, reviews int
	for pass := 1; ; pass++ {
		if pass > mostPasses {
			return fmt.Errorf("a checkout has passed %s more than %d times", point, mostPasses)
		}
		plan := fmt.Sprintf("%s:%d", point, pass)
		end, err := w.checkOut(ctx, w.services.newCart(c.refused, false), plan)
		if err != nil {
			return fmt.Errorf("with a kill at %s: %w", plan, err)
		}
		isRight := w.judge(ctx, c, end, plan)
		if !end.killed {
			break
		}
		kills++
		reviews += len(end.reviewed)
		if isRight {
			right++
		}
	}
	w.kills += kills
	w.reviews += reviews

	// Every request is planned, claimed and sent, so fewer kills would mean that a crash point was left out.
	want := max(kills, len(strings.Fields(c.trail)))
	row := Step{table: c.trail + ":", Text: fmt.Sprintf("%-21s", point), row: true}
	row.Answer = fmt.Sprintf(workflowRow, kills, right, reviews)
	row.Want = fmt.Sprintf(workflowRow, want, want, reviews)
	row.OK = row.Answer == row.Want
	w.add(row)
	return nil
}

const (
	sqlRunState = `SELECT state, failed_step, incomplete FROM runs_v WHERE idempotency_key = '%s';`
	sqlResults  = `SELECT result FROM run_steps_v WHERE run_key = '%s' AND status = 'done' ORDER BY ticket_id;`
)

// judge compares a checkout with the services' records, and reports whether all is right. Only failed checks are printed.
func (w *workflowProof) judge(ctx context.Context, c checkoutCase, end checkoutEnd, plan string) bool {
	where := end.cart
	if end.killed {
		where += ", " + w.text("c.killed", "Point", plan)
	}
	first := len(w.Steps)
	check := func(what message, got, want string) {
		w.add(Step{Text: where + ": " + w.text(what), Answer: got, Want: want, OK: got == want, silent: true})
	}

	check("workflow.trail", end.trail, c.trail)
	w.countWrongCalls(c, end)
	mayRepeat := 0
	if end.killed {
		mayRepeat = 1
	}
	check("workflow.repeats", fmt.Sprint(end.repeats), fmt.Sprint(min(end.repeats, mayRepeat)))
	w.note(ctx, where, fmt.Sprintf(sqlRunState, end.cart), fmt.Sprintf("%s | %s | 0", c.state, c.refused))
	w.note(ctx, where, fmt.Sprintf(sqlResults, end.cart), end.results)

	// A kill at another point may strike while the refused step is being sent, too.
	lostTheRefusal := plan == c.refusalPoint()
	mayBeInDoubt := end.killed && c.refused != ""
	var wantReviewed []string
	if mayBeInDoubt && (lostTheRefusal || len(end.reviewed) > 0) {
		wantReviewed = []string{c.refused}
	}
	check("workflow.reviewed", fmt.Sprint(end.reviewed), fmt.Sprint(wantReviewed))

	for _, s := range w.Steps[first:] {
		if !s.OK {
			return false
		}
	}
	return true
}

// refusalPoint is the crash plan that strikes between the refusal and its record, or "".
func (c checkoutCase) refusalPoint() string {
	for i, entry := range strings.Fields(c.trail) {
		if entry == "("+c.refused+")" {
			return fmt.Sprint("effect.after_send:", i+1)
		}
	}
	return ""
}

// countWrongCalls adds to the table of faults. A call with a wrong id counts as lost.
func (w *workflowProof) countWrongCalls(c checkoutCase, end checkoutEnd) {
	times := map[string]int{}
	for _, entry := range strings.Fields(end.trail) {
		times[entry]++
	}
	for _, entry := range strings.Fields(c.trail) {
		if times[entry] == 0 {
			w.lost++
		}
		if times[entry] > 1 {
			w.doubled++
		}
	}
}

// control shows that the services' records would reveal a step that happens twice.
func (w *workflowProof) control(ctx context.Context) error {
	w.say("workflow.control")
	end, err := w.checkOut(ctx, w.services.newCart("", true), "effect.after_send:2")
	if err != nil {
		return err
	}
	w.expect(w.text("workflow.trail"), end.trail, "reserve charge charge ship")
	return nil
}

// checkOut starts a cart's run, and gives it to a relay with a crash plan. If that is killed, another takes the run to its end.
func (w *workflowProof) checkOut(ctx context.Context, cart, plan string) (checkoutEnd, error) {
	end := checkoutEnd{cart: cart}
	if err := w.addTicket(ctx, "checkout", cart, fmt.Sprintf(`{"cart":%q}`, cart)); err != nil {
		return end, err
	}
	if err := w.relayUntilEnd(ctx, &end, plan); err != nil {
		return end, err
	}
	if end.killed {
		if err := w.relayUntilEnd(ctx, &end, ""); err != nil {
			return end, err
		}
	}
	end.cartRecord = w.services.recordOf(cart)
	return end, nil
}

// relayUntilEnd runs one relay until it is killed or the run has ended, and plays the operator meanwhile.
func (w *workflowProof) relayUntilEnd(ctx context.Context, end *checkoutEnd, plan string) error {
	relay, err := w.Relay("relay", plan)
	if err != nil {
		return err
	}
	if plan != "" {
		relay.ExpectEnd()
	}
	query := fmt.Sprintf(`SELECT CASE WHEN ended_at IS NOT NULL THEN 'ended' WHEN waits_for <> '' THEN waits_for ELSE state END
FROM runs_v WHERE idempotency_key = '%s'`, end.cart)
	watch := func(ctx context.Context, query string) (string, error) {
		if relay.HasDied() {
			return "ended", nil
		}
		state, err := w.Query(ctx, query)
		if err != nil {
			return "", err
		}
		if state == "in_doubt" {
			return state, w.resolve(ctx, end)
		}
		return state, nil
	}
	if err := w.poll(ctx, watch, query, "ended"); err != nil {
		return err
	}

	// The last plan ends the run before it passes plan.after_commit, so the relay may still be killed while it stops.
	err = relay.EndGently(ctx)
	if plan != "" && relay.HasDied() {
		end.killed = true
		return nil
	}
	return err
}

// resolve does what the manual asks of an operator: it asks the service about the step in review, and tells comanda. A step
// that has not happened is then discarded.
func (w *workflowProof) resolve(ctx context.Context, end *checkoutEnd) error {
	var inReview struct {
		Items []struct {
			ID     int64
			Effect string `json:"effect_type"`
		}
	}
	if err := w.Client.Call(ctx, http.MethodGet, w.server.URL+"/api/tickets?status=review", "", &inReview); err != nil {
		return err
	}
	for _, t := range inReview.Items {
		_, step, _ := strings.Cut(t.Effect, ".")
		end.reviewed = append(end.reviewed, step)
		happened := w.services.hasCarriedOut(end.cart, t.Effect)
		ticket := fmt.Sprint(w.server.URL, "/api/tickets/", t.ID)
		verdict := fmt.Sprintf(`{"happened":%t,"reason":"asked the service"}`, happened)
		if err := w.Client.Call(ctx, http.MethodPost, ticket+"/resolve", verdict, nil); err != nil {
			return err
		}
		if happened {
			continue
		}
		if err := w.Client.Call(ctx, http.MethodPost, ticket+"/discard", `{"reason":"the service refuses it"}`, nil); err != nil {
			return err
		}
	}
	return nil
}
