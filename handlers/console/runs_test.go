package console

import (
	"fmt"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"comanda/handlers/console/internal/page"
	runpages "comanda/handlers/console/internal/runs"
	"comanda/schema/workflow"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/runs"
)

func checkout() workflow.Definition {
	return workflow.Definition{Name: "checkout", Steps: []workflow.Step{
		{Name: "reserve", Effect: "seat.reserve", Undo: "seat.free", UndoPayload: "{seat: .result.id}"},
		{Name: "charge", Effect: "card.charge", After: []string{"reserve"}, Payload: "{seat: .steps.reserve.id}", Undo: "card.void"},
		{Name: "print", Effect: "pass.print", After: []string{"charge"}},
	}}
}

func oneStep(step workflow.Step) workflow.Definition {
	step.Name = "mail"
	step.Effect = "mail.send"
	return workflow.Definition{Name: "notify", Steps: []workflow.Step{step}}
}

// flows is a console whose test does a relay's work by the store's own calls, one move at a time.
type flows struct {
	*testShop
	holder *outbox.Holder
}

func newFlows(t *testing.T, all ...workflow.Definition) flows {
	t.Helper()
	f := flows{testShop: newShop(t)}
	var err error
	f.holder, err = f.db.NewHolder(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { f.holder.Close() })
	f.setUp(all...)
	return f
}

const serviceURL = "https://service.example/in"

func (f flows) setUp(all ...workflow.Definition) {
	f.Helper()
	var effects []outbox.TargetAddress
	for _, name := range strings.Fields("seat.reserve seat.free card.charge card.void pass.print") {
		effects = append(effects, outbox.TargetAddress{Name: name, URL: serviceURL})
	}
	effects = append(effects, outbox.TargetAddress{Name: "mail.send", URL: serviceURL, EffectPolicy: outbox.EffectPolicy{Delivery: outbox.AtLeastOnce}})
	f.update(func(tx *outbox.Tx) error {
		if _, err := tx.MakeReal(effects, "test"); err != nil {
			return err
		}
		return runs.In(tx).SetWorkflows(all, "test")
	})
}

func (f flows) claimAll(target, address string) outbox.Claim {
	f.Helper()
	claim, err := f.db.Claim(f.Context(), outbox.ClaimRequest{Holder: f.holder.ID, Limit: 200, Lease: time.Hour,
		Scope: outbox.RealTarget(target, address), TargetOf: map[string]string{target: target}})
	if err != nil || len(claim.Tickets) == 0 {
		f.Fatalf("claim the tickets of %s: %d, %v", target, len(claim.Tickets), err)
	}
	return claim
}

func (f flows) add(name, input string, aggregates ...string) {
	f.Helper()
	var tickets []outbox.NewTicket
	for _, aggregate := range aggregates {
		tickets = append(tickets, outbox.NewTicket{AggregateID: aggregate, EffectType: name, Payload: input, Key: name + ":" + aggregate})
	}
	f.update(func(tx *outbox.Tx) error {
		_, err := tx.InsertTickets(tickets...)
		return err
	})
}

// start starts and plans a run for each aggregate, and returns the page of the first.
func (f flows) start(name, input string, aggregates ...string) (path string) {
	f.Helper()
	f.add(name, input, aggregates...)
	claim := f.claimAll(name, outbox.InWorkflow)
	f.update(func(tx *outbox.Tx) error {
		_, err := runs.In(tx).StartRuns(claim.Token, name, claim.Tickets)
		return err
	})
	f.plan()
	return page.RunPath(claim.Tickets[0].ID)
}

// plan plans until no run is due.
func (f flows) plan() {
	f.Helper()
	f.update(func(tx *outbox.Tx) error {
		for range 10 {
			names, err := runs.In(tx).DueWorkflows()
			if err != nil || len(names) == 0 {
				return err
			}
			if err := f.planOnce(tx, names[0]); err != nil {
				return err
			}
		}
		return fmt.Errorf("runs stay due")
	})
}

func (f flows) planOnce(tx *outbox.Tx, name string) error {
	due, err := runs.In(tx).DueRuns(name, 0, 200)
	if err != nil {
		return err
	}
	var plans []*runs.Transition
	for _, run := range due {
		definition, err := runs.In(tx).WorkflowDefinition(run.Digest)
		if err != nil {
			return err
		}
		compiled, problems := workflow.Compile(definition)
		if problems != nil {
			return fmt.Errorf("%v", problems)
		}
		run.Run.LoadFailure = runs.FailureLoader(f.Context(), f.db.DB, run.ID)
		plans = append(plans, runs.Planned(runs.PlannedRun{DueRun: run, Plan: compiled.Plan(f.Context(), run.Run)}))
	}
	return runs.In(tx).StoreTransitions(plans, nil)
}

// succeed makes the pending tickets of an effect done. The result "" is missing.
func (f flows) succeed(effect, result string) {
	f.Helper()
	f.update(func(tx *outbox.Tx) error {
		tickets, err := tx.Tickets(outbox.TicketFilter{Status: outbox.StatusPending, EffectType: effect, Limit: workflow.MaxElements})
		if err != nil {
			return err
		}
		if _, err := tx.RememberAll(tickets, effect, "remote"); err != nil || result == "" {
			return err
		}
		for _, t := range tickets {
			if err := runs.In(tx).KeepStepResults(runs.StepResult{Ticket: t.ID, JSON: result}); err != nil {
				return err
			}
		}
		return nil
	})
	f.plan()
}

// end claims the tickets of an effect, and ends the claim of the first.
func (f flows) end(effect string, how func(tx *outbox.Tx, token string, id int64) (bool, error)) {
	f.Helper()
	claim := f.claimAll(effect, serviceURL)
	f.update(func(tx *outbox.Tx) error {
		_, err := how(tx, claim.Token, claim.Tickets[0].ID)
		return err
	})
}

func (f flows) refuse(effect string) {
	f.Helper()
	f.end(effect, func(tx *outbox.Tx, token string, id int64) (bool, error) {
		return tx.MarkDead(token, id, "402: declined")
	})
	f.plan()
}

func (f flows) leaveInDoubt(effect string) {
	f.Helper()
	var ticket int64
	f.end(effect, func(tx *outbox.Tx, token string, id int64) (bool, error) {
		ticket = id
		return tx.ParkFor(token, id, outbox.Plainly("no answer"))
	})
	storetest.Exec(f.T, f.db.Path(), fmt.Sprintf(
		`INSERT INTO attempts (ticket_id, claim_token, kind, begun_at, ended_at, outcome) VALUES (%d, 't', 'send', 1, 2, 'unknown')`, ticket))
	f.plan()
}

// restore begins an epoch, as a restored file does.
func (f flows) restore() {
	f.Helper()
	moveIn := func() {
		if _, err := f.db.MoveIn(f.Context(), f.holder, "old", false); err != nil {
			f.Fatal(err)
		}
	}
	moveIn()
	f.update(func(tx *outbox.Tx) error { return tx.Adopt("", "ana") })
	moveIn()
}

// says looks at a page in both languages. The English must have the texts.
func (f flows) says(path string, texts ...string) response {
	f.Helper()
	spanish := f.do("GET", path, nil, func(r *http.Request) { r.Header.Set("Accept-Language", "es") }).wants(200)
	english := f.get(path).wants(200, texts...)
	for _, p := range []response{spanish, english} {
		if id := unwordedID.FindString(p.body); id != "" {
			f.Errorf("%s shows %q", path, id)
		}
	}
	return english
}

var unwordedID = regexp.MustCompile(`\bruns?(_\w+)?\.[a-z_]+\.\w+|no value|ZgotmplZ`)

func (p response) hasBadge(want string) {
	p.Helper()
	if got := p.header.Get("Comanda-Needs"); got != want {
		p.Errorf("the badge says %s, want %s", got, want)
	}
}

func TestRunsAreInTheMenuOnlyWithAWorkflow(t *testing.T) {
	t.Parallel()
	f := newFlows(t)
	f.get("/rail").lacks(`href="/runs"`)
	f.setUp(checkout())
	f.says("/runs", "There are no runs.").hasMenu("/ /rail /runs /trends /attention")
}

func TestRunPageFollowsARollback(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	f := newFlows(t, checkout())
	run := f.start("checkout", `{"total":70}`, "cart-1")
	f.says(run, "Run 1 of checkout", `"total": 70`, "<title>reserve: pending", "<title>charge: not begun", `sse-connect="/events"`)
	f.succeed("seat.reserve", `{"id":"14C"}`)
	f.says(run, "<title>reserve: done", `"id": "14C"`, `"seat": "14C"`, `href="/tickets/2"`, `href="/tickets/3"`)
	f.refuse("card.charge")
	f.says(run, "rolling back", "to send the undo of “reserve”", "<title>reserve: being undone", "<title>charge: failed", "<title>print: not run").
		lacks("Cancel the run")
	f.succeed("seat.free", `null`)
	f.says(run, "rolled back after the step “charge” failed", "<title>reserve: undone", "402: declined", `href="/tickets/4"`)

	f.says("/", "All is well", `state=rolled_back&workflow=checkout">1<`).lacks("/rail?type=checkout").hasBadge("0")
	f.says("/attention", "Nothing needs attention.")
	f.says("/tickets/1", "has started a run", `href="/runs/1"`)
	f.says("/tickets/2", "is the step “reserve”", `href="/runs/1#step-reserve"`, `"id": "14C"`).lacks(`value="resend"`)
	f.says("/orders/cart-1", `href="/runs/1"`)
	f.says("/tickets/4", "undoes the step “reserve”")
	for _, path := range []string{"/runs/2", "/runs/x", "/runs/1/step?name=none", "/runs/1/supply?step=none"} {
		f.get(path).wants(404)
	}
}

func TestRunSaysWhatItWaitsForWithoutAPerson(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	f := newFlows(t, checkout(), oneStep(workflow.Step{Delay: "2d"}))
	f.says(f.start("notify", `{}`, "ana"), "when the delay of the step “mail” ends")

	run := f.start("checkout", `{}`, "cart-1")
	f.says(run, "waits for a relay to send the step “reserve”")
	f.submit("/targets/seat.reserve", url.Values{"do": {"pause"}})
	f.says(run, "for the effect seat.reserve to be resumed")
	f.submit("/targets/seat.reserve", url.Values{"do": {"resume"}})
	f.submit("/relay", url.Values{"do": {"pause"}})
	f.says(run, "the relays, which are paused")
	f.submit("/relay", url.Values{"do": {"resume"}})

	claim := f.claimAll("seat.reserve", serviceURL)
	ticket := claim.Tickets[0].ID
	f.says(run, "for the response to the step “reserve”")
	f.update(func(tx *outbox.Tx) error {
		_, err := tx.RetryFor(claim.Token, ticket, time.Hour.Milliseconds(), outbox.Plainly("503"))
		return err
	})
	f.says(run, "to try the step “reserve” again", "<title>reserve: in backoff")
	f.update(func(tx *outbox.Tx) error {
		_, err := tx.Remember(ticket, "seat.reserve", "remote")
		return err
	})
	f.says(run, "for a relay to plan")
}

func TestEveryWaitOfARunHasItsWords(t *testing.T) {
	t.Parallel()
	var ids []string
	for _, m := range matches(t, `WaitCause = "(\w+)"`, readFile(t, "../../schema/workflow/run.go")) {
		ids = append(ids, "run.needs."+m[0], "runs.cause."+m[0])
	}
	for _, m := range matches(t, `\n\t"(\w+)": +"`, readFile(t, "../../store/runs/acts.go")) {
		ids = append(ids, "run.objection."+m[0])
	}
	for _, cause := range runpages.CausesOfTheRun {
		ids = append(ids, "runs.n_wait."+string(cause), "runs.advice."+string(cause))
	}
	for _, hold := range runpages.TicketHolds {
		ids = append(ids, "run.waits."+hold)
	}
	for _, look := range runpages.StepLooks {
		ids = append(ids, "run.step."+string(look.State))
	}
	words := readWords(t, "en")
	for _, id := range ids {
		if words[id] == "" {
			t.Errorf("the catalogue lacks %s", id)
		}
	}
}

func TestRunsThatNeedAPersonCountOnce(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	f := newFlows(t, checkout(), oneStep(workflow.Step{}))
	run := f.start("notify", `{}`, "ana")
	f.leaveInDoubt("mail.send")
	f.says(run, "say whether the step “mail” has happened", "Open ticket 2")
	f.says("/", "1 ticket").lacks("run that can't go on").hasBadge("1")
	f.says("/attention", "1 run waits for such a ticket", "/runs?cause=in_doubt", `href="/runs/1"`, `value="resolve"`).lacks(`value="discard"`)

	other := f.start("checkout", `{}`, "cart-1")
	f.succeed("seat.reserve", "")
	f.says("/", "1 run that can't go on").hasBadge("2")
	f.says("/attention", "1 run waits for a missing result", `href="`+other+`"`)

	// The run goes on from an act on its step, so that act can't be taken back.
	f.get("/rail/confirm?do=resolve&id=2").press("/rail/act", "happened", "yes", "reason", "it has").
		wants(200, `id="flash"`).lacks("/rail/undo", "Nothing was changed")
}

func TestMissingResultIsSupplied(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	f := newFlows(t, checkout())
	run := f.start("checkout", `{}`, "cart-1")
	f.succeed("seat.reserve", "")
	form := f.says(run, "supply the result of the step “reserve”", "<title>reserve: result missing").open("Supply the result")
	f.says(run + "/supply?step=reserve")
	form.press(run+"/supply", "result", "{id: </textarea>").wants(422, "A result must be JSON", "{id: </textarea></textarea>")
	form.press(run+"/supply", "result", `{"id": "9A"}`).wants(200, "The result is stored.")
	form.press(run+"/supply", "result", `{"id": "1B"}`).wants(200, "Nothing was changed.", "lacks its result")
	f.plan()
	f.says(run, `"seat": "9A"`).lacks("Supply the result", "1B")
	f.says("/relay", "run got a result")
}

func TestRunTakesTodaysDefinition(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	f := newFlows(t, oneStep(workflow.Step{Payload: `error("<b>no address")`}))
	run := f.start("notify", `{}`, "ana")
	p := f.says(run, "an expression of the step “mail” has failed", "no address", "<title>mail: stopped").lacks(`value="refresh"`)
	if strings.Contains(p.body, "<b>no address") {
		t.Error("jq's message is markup")
	}
	f.says("/attention", "because an expression has failed").lacks("Nothing needs attention")
	f.submit(run+"/act", url.Values{"do": {"refresh"}}).wants(200, "has today's definition already")
	f.setUp(oneStep(workflow.Step{Payload: `error("<b>no name")`}))
	question := f.get(run).press(run+"/act", "do", "refresh")
	question.wants(422, "would stop the run at step mail", "<b>no name")
	question.press(run+"/act", "despite_error", "1").wants(200, "has taken today's definition")
	f.setUp(oneStep(workflow.Step{Payload: `{to: "ana"}`}))
	f.get(run).press(run+"/act", "do", "refresh").wants(200, "has taken today's definition")
	f.plan()
	f.says(run, `"to": "ana"`)
}

func TestCancelSaysWhatWillBeUndone(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	f := newFlows(t, checkout())
	run := f.start("checkout", `{}`, "cart-1")
	f.says(run+"/cancel", "nothing to undo")
	f.succeed("seat.reserve", `{"id":"14C"}`)
	f.claimAll("card.charge", serviceURL)
	question := f.says(run+"/cancel", "reserve: by seat.free", "if it has happened, card.void undoes it")
	if !regexp.MustCompile(`Will not be sent</h2>\s*<ul><li><b>print</b></li></ul>`).MatchString(question.body) {
		t.Errorf("it does not say that print alone is withdrawn:\n%s", question.body)
	}

	f.account("vera", "view")
	viewer := keyed(f.login("vera"))
	f.do("GET", run, nil, viewer).wants(200).lacks("Cancel the run")
	for _, path := range []string{run + "/act", run + "/supply", "/runs/restored"} {
		f.do("POST", path, url.Values{"do": {"cancel"}}, viewer).wants(403)
	}
	f.submit(run+"/act", url.Values{"do": {"supply"}}).wants(400)
	f.submit("/runs/99/act", url.Values{"do": {"cancel"}}).wants(404)

	question.press(run+"/act").wants(200, "The run is cancelled.", "rolling back")
	question.press(run+"/act").wants(200, "Nothing was changed.", "being rolled back already")
}

func numbered(prefix string, n int) (all []string) {
	for i := range n {
		all = append(all, fmt.Sprint(prefix, i))
	}
	return all
}

func TestRestoredRunsGoOnTogether(t *testing.T) {
	testrun.Slow(t, "has more runs than one commit takes")
	t.Parallel()
	f := newFlows(t, checkout())
	single := f.start("checkout", `{}`, numbered("cart-", 200)...)
	f.start("checkout", `{}`, "basket-1", "basket-2") // one claim takes no more than 200
	f.restore()
	f.says("/attention", "202 runs wait after a restore", "Continue all", "/runs?waiting=restored")
	f.says(single, "because the database was restored").press(single+"/act", "do", "continue").wants(200, "The run goes on.")
	f.says("/runs/restored?do=cancel", "This rolls back 201 runs.")
	question := f.says("/runs").open("Continue all").wants(200, "Continue 201 runs")

	late := f.start("checkout", `{}`, "cart-late")
	question.press("/runs/restored").wants(200, "Nothing was changed.", "no longer those that you saw")
	question = f.says("/runs/restored?do=continue", "Continue 202 runs")
	question.press("/runs/restored").wants(200, "202 runs go on.")
	f.says(late, "chip run-running")

	late = f.start("checkout", `{}`, "cart-later")
	question.press("/runs/restored").wants(200, "Nothing was changed.", "1 run waits after a restore")
	f.says("/runs/restored?do=cancel", "Cancel 1 run").press("/runs/restored").wants(200, "1 run is cancelled.").lacks("Cancel all")
	f.says(late, "rolling back")
	f.says(single, "chip run-running")
	f.submit("/runs/restored", url.Values{"do": {"cancel"}}).wants(400)
}

// A second cancellation says that a lost database has not sent a step. The first one's form, sent twice, must not say that.
func TestSecondCancellationAsksItsOwnQuestion(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	f := newFlows(t, oneStep(workflow.Step{Payload: `error("no")`, Undo: "seat.free"}))
	run := f.start("notify", `{}`, "ana")
	f.restore()
	first := f.says(run+"/cancel", "may have sent further steps")
	first.press(run+"/act").wants(200, "The run is cancelled.")
	f.plan()
	first.press(run+"/act").wants(200, "Nothing was changed.")
	f.says(run).open("Say that the step was not sent").wants(200, "may have sent the step “mail”").press(run + "/act")
	f.plan()
	f.says(run, "A person has cancelled the run")
}

func TestLostRowAsksItsOwnQuestion(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	d := oneStep(workflow.Step{Undo: "seat.free"})
	d.Steps = append(d.Steps, workflow.Step{Name: "approval", After: []string{"mail"}, Signal: "approved"})
	f := newFlows(t, d)
	lost, pruned := f.start("notify", `{}`, "ana"), f.start("notify", `{}`, "bea")
	effect := d.Steps[0].Effect
	f.succeed(effect, "null")
	stale := f.says(lost + "/cancel")
	f.update(func(tx *outbox.Tx) error {
		tickets, err := tx.Tickets(outbox.TicketFilter{EffectType: effect, Limit: 2})
		if err != nil {
			return err
		}
		err = runs.In(tx).ExpectTxRows([]int64{tickets[0].ID, tickets[1].ID})
		if err != nil {
			return err
		}
		ids, err := runs.In(tx).UnfinishedRuns()
		if err != nil {
			return err
		}
		steps, err := runs.In(tx).TxSteps(ids, []string{effect})
		if err != nil {
			return err
		}
		return runs.In(tx).RecordTxRows(steps, nil)
	})
	f.plan()
	f.says("/attention", "2 runs wait because done steps are missing")
	stale.press(lost+"/act").wants(200, "Nothing was changed.")
	question := f.says(lost, "its row is missing").open("A restore has taken it back: cancel")
	question.wants(200, "So far there is nothing to undo.", "“mail”").press(lost+"/act").wants(200, "counts as not happened")
	f.plan()
	f.says(lost, "A person has cancelled the run")
	f.says(pruned, "Take it as done, and continue").press(pruned+"/act", "do", "continue").wants(200, "The step counts as done.")
}

func TestRunsAreFilteredAndPaged(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	f := newFlows(t, checkout(), oneStep(workflow.Step{}))
	f.start("notify", `{}`, numbered("user-", page.PageRows+5)...)
	f.succeed("mail.send", "null")
	f.start("checkout", `{}`, "user-1")
	f.succeed("seat.reserve", "")
	f.start("checkout", `{}`, "cart-2")

	link := regexp.MustCompile(`href="/runs/\d+"`)
	nextLink := regexp.MustCompile(`rel="next" href="([^"]+)"`)
	for filter, want := range map[string]int{
		"": 57, "workflow=notify": 55, "state=completed": 55, "state=running&workflow=notify": 0, "waiting=1": 1, "waiting=expression": 0,
		"q=user-1": 2, "q=user-1&workflow=checkout": 1, "q=nobody": 0,
	} {
		p := f.get("/runs?" + filter).wants(200)
		found := link.FindAllString(p.body, -1)
		if next := nextLink.FindStringSubmatch(p.body); next != nil {
			found = append(found, link.FindAllString(f.get(html.UnescapeString(next[1])).body, -1)...)
		}
		slices.Sort(found)
		if len(found) != want || len(slices.Compact(found)) != want {
			t.Errorf("%q lists %v, want %d runs", filter, found, want)
		}
	}
	f.add("notify", `{}`, "later")
	f.says("/runs?q=notify:later", "it has started no run")
	for _, filter := range []string{"state=done", "waiting=yes", "before=x", "q=%ff"} {
		f.get("/runs?" + filter).wants(400)
	}
}

func TestRunPageStaysSmall(t *testing.T) {
	testrun.Slow(t, "a thousand tickets")
	t.Parallel()
	f := newFlows(t, oneStep(workflow.Step{Each: "[range(1000)]", Payload: "{n: .item, all: .input}"}))
	const markup = `<script>alert(1)</script><img src=x>`
	run := f.start("notify", `"`+strings.Repeat("i", 2000)+`"`, markup)
	last := int64(1 + workflow.MaxElements)
	storetest.Exec(t, f.db.Path(), fmt.Sprintf(`UPDATE outbox SET status = 'review' WHERE id = %d`, last))
	f.succeed("mail.send", `"`+markup+strings.Repeat("r", 8000)+`END"`)

	for path, mostBytes := range map[string]int{run: 30_000, run + "/step?name=mail&from=980": 80_000, "/runs": 30_000, "/tickets/2": 30_000} {
		p := f.says(path, markup)
		if len(p.body) > mostBytes {
			t.Errorf("%s has %d bytes", path, len(p.body))
		}
		if strings.Contains(p.body, "<script>alert") || strings.Contains(p.body, "<img") {
			t.Errorf("%s has a user's markup", path)
		}
	}
	f.says(run, "the step “mail[999]”", "<h3>mail[999]", "1 of 1,000", "999 × ").lacks("END").
		open("See all 1,000 elements").open("Next elements").wants(200, "<h3>mail[20]", "<h3>mail[39]").lacks("<h3>mail[40]")
	f.says("/tickets/2", "END")
	f.get(run + "/step?name=mail&from=-1").wants(400)
}

func TestWorkflowAmongTheTargets(t *testing.T) {
	testrun.Slow(t, "many pages")
	t.Parallel()
	f := newFlows(t, checkout())
	f.says("/relay", "Its tickets start runs.").lacks("<code>" + outbox.InWorkflow)
	f.submit("/targets/checkout", url.Values{"do": {"pause"}}).
		wants(200, "workflow “checkout” is paused now. The started runs, its chains and its queues go on", "these effects: seat.reserve")
	f.add("checkout", `{}`, "cart-1")
	f.says("/", "The workflow “checkout”", "Not started")
	f.says("/tickets/1", "Its workflow is paused")
}

func TestRunsThatMatchAreCancelledTogether(t *testing.T) {
	t.Parallel()
	f := newFlows(t, checkout())
	f.start("checkout", `{}`, "cart-1", "cart-2")
	f.says("/runs").lacks("Cancel these runs")
	f.submit("/runs/matching", url.Values{"do": {"cancel"}, "previewed": {"1"}}).wants(400)
	list := f.says("/runs?workflow=checkout")
	question := list.open("Cancel these runs…").wants(200, "Cancel 2 runs?")
	late := f.start("checkout", `{}`, "cart-late")
	question.press("/runs/matching?workflow=checkout").wants(200, "2 runs")
	f.says(late, "Cancel the run")
}
