package console

import (
	"html"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"comanda/schema/workflow"
	"comanda/store/lab/storetest"
	"comanda/store/outbox"
	"comanda/store/runs"
)

func awaitsApproval(deadline, timeout string) workflow.Definition {
	return workflow.Definition{Name: "expense", Deadline: deadline, Steps: []workflow.Step{{Name: "decision", Signal: "approval", Timeout: timeout}}}
}

// dispatch adds a signal or a cancellation for a run, and hands it over. It returns the ticket's id.
func (f flows) dispatch(effect, payload string) int64 {
	f.Helper()
	f.add(effect, payload, "by-hand")
	return f.dispatchPending()
}

func (f flows) dispatchPending() int64 {
	f.Helper()
	claim, err := f.db.Claim(f.Context(), outbox.ClaimRequest{Holder: f.holder.ID, Limit: 1, Lease: time.Hour, Scope: outbox.Signals()})
	if err != nil || len(claim.Tickets) == 0 {
		f.Fatalf("claim the signal: %d, %v", len(claim.Tickets), err)
	}
	f.update(func(tx *outbox.Tx) error { return runs.In(tx).DispatchSignals(claim.Token, claim.Tickets) })
	f.plan()
	return claim.Tickets[0].ID
}

func (f flows) startChildren(name string) {
	f.Helper()
	claim := f.claimAll(name, outbox.InWorkflow)
	f.update(func(tx *outbox.Tx) error {
		_, err := runs.In(tx).StartRuns(claim.Token, name, claim.Tickets)
		return err
	})
	f.plan()
}

func TestHeadlineOfAChildNamesItsParentsDeadline(t *testing.T) {
	t.Parallel()
	f := newFlows(t, awaitsApproval("", "3d"), workflow.Definition{Name: "trip", Deadline: "1h", Steps: []workflow.Step{{Name: "ask", Workflow: "expense"}}})
	f.start("trip", "{}", "A")
	f.startChildren("expense")
	f.says("/runs/2", "A parent has its deadline before that wait ends")
	f.says("/orders/A", "since its run has started").lacks("noted as done, confirmed by the service")
}

func TestHeadlineNamesWhatEndsAWaitFirst(t *testing.T) {
	t.Parallel()
	const byDeadline = "until its deadline cancels it"
	f := newFlows(t, awaitsApproval("1h", "3d"))
	f.says(f.start("expense", "{}", "A"), byDeadline)
	f.setUp(awaitsApproval("7d", "3d"))
	f.says(f.start("expense", "{}", "B"), "“approval” until").lacks(byDeadline)
}

func TestNothingIsLeftToDoOnlyWithoutOpenTickets(t *testing.T) {
	t.Parallel()
	const nothingLeft = "nothing is left to do"
	definition := checkout()
	definition.OnEnd = "mail.send"
	f := newFlows(t, definition)
	run := f.start("checkout", "{}", "A")
	f.refuse("seat.reserve")
	f.says(run, "not delivered yet").lacks(nothingLeft)
	f.succeed("mail.send", "{}")
	f.says(run, nothingLeft)

	f.dispatch("comanda.signal", `{"run":"checkout:A","signal":"late"}`)
	f.says(run, "Open ticket").lacks(nothingLeft)
}

func TestRetryOfASignalIsNotCalledSimulated(t *testing.T) {
	t.Parallel()
	f := newFlows(t, awaitsApproval("", "3d"))
	f.start("expense", "{}", "A")
	signal := f.dispatch("comanda.signal", `{"run":"expense:A","signal":"aproval"}`)
	form := actForm("retry")
	form.Set("id", strconv.FormatInt(signal, 10))
	_, preview, _ := strings.Cut(f.submit("/rail/confirm", form).wants(200, "1 × ", "go on if a step takes them").lacks("1 request").body, "1 × ")
	preview, _, _ = strings.Cut(preview, "</p>")
	if strings.Contains(preview, "chip mode-") {
		t.Errorf("the signal has a mode: %s", preview)
	}
}

func TestRerunDoesNotCountItsCallbackAsRepeated(t *testing.T) {
	t.Parallel()
	definition := checkout()
	definition.OnEnd = "mail.send"
	f := newFlows(t, definition)
	f.start("checkout", "{}", "A")
	f.refuse("seat.reserve")
	f.succeed("mail.send", "{}")
	f.says("/runs").lacks("was rerun")
	preview := f.says("/runs/rerun?id=1", "No step would take effect twice", "told of the new run's end").lacks("would happen twice")
	token := regexp.MustCompile(`name="previewed" value="(.*?)"`).FindStringSubmatch(preview.body)[1]
	f.do("POST", "/runs/rerun?id=1", url.Values{"previewed": {token}}).wants(303)
	f.says("/runs", "was rerun")
	f.start("checkout", "{}", "B")
	f.get("/runs/1").open("Open its rerun").wants(200, "Rerun of run 1").lacks("Kept from")
}

func TestFiltersTakeWhatTheListShows(t *testing.T) {
	t.Parallel()
	f := newFlows(t, checkout())
	link := `href="` + f.start("checkout", "{}", "ana") + `"`
	storetest.Exec(t, f.db.Path(), `UPDATE runs SET started_at = 1772982245500`)
	f.get("/runs?q=ana+").wants(200, link)
	shownTime := regexp.MustCompile(`<time datetime="2026-03-08[^>]*>(.*?)</time>`)
	for _, language := range []string{"en", "en-US", "en-GB", "es-CL"} {
		list := func(query url.Values) response {
			return f.do("GET", "/runs?"+query.Encode(), nil, func(r *http.Request) { r.Header.Set("Accept-Language", language) })
		}
		second := html.UnescapeString(shownTime.FindStringSubmatch(list(nil).body)[1])
		for _, typed := range []string{second, second + " ", strings.Fields(second)[0]} {
			list(url.Values{"since": {typed}, "until": {typed}}).wants(200, link)
		}
		list(url.Values{"since": {strings.Replace(second, ":05", ":06", 1)}}).wants(200).lacks(link)
	}
}

func TestQueuedRunsAreNotCountedAsRunning(t *testing.T) {
	t.Parallel()
	definition := awaitsApproval("", "3d")
	definition.MaxRuns = 1
	f := newFlows(t, definition)
	f.start("expense", "{}", "A", "B", "C", "D")
	storetest.Exec(t, f.db.Path(), `UPDATE runs SET started_at = started_at - 2 * 3600 * 1000`)
	f.says("/", "Queued3", "Running1")
	f.says("/trend?name=expense", "Age of the queue2 h", "Running1", "Queued runs3")
}

func TestBarOfAWaitingChildLastsUntilNow(t *testing.T) {
	t.Parallel()
	f := newFlows(t, checkout(), workflow.Definition{Name: "trip", Steps: []workflow.Step{{Name: "book", Workflow: "checkout", Pivot: true}}})
	parent := f.start("trip", "{}", "A")
	f.startChildren("checkout")
	f.leaveInDoubt("seat.reserve")
	storetest.Exec(t, f.db.Path(), `UPDATE runs SET started_at = started_at - 2 * 3600 * 1000`)
	storetest.Exec(t, f.db.Path(), `UPDATE outbox SET created_at = created_at - 2 * 3600 * 1000`)
	f.says(parent, `<span class="num">2 h`, "<title>2 h")
	f.says("/runs?workflow=trip", "a child needs attention", "Need attention 0")
}
