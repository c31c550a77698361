package console

import (
	"html"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"comanda/schema/workflow"
	"comanda/store/lab/storetest"
	"comanda/store/outbox"
)

var linkedCount = regexp.MustCompile(`<a href="(/(?:runs|rail)\?[^"]*)">(\d+)</a>`)

// listsWhatItCounts follows each number of a page that leads to runs or tickets, and counts the rows there.
func (f flows) listsWhatItCounts(path string, counts int) {
	f.Helper()
	links := linkedCount.FindAllStringSubmatch(f.get(path).wants(200).body, -1)
	if len(links) < counts {
		f.Errorf("%s has %d counts, want at least %d", path, len(links), counts)
	}
	for _, link := range links {
		list := html.UnescapeString(link[1])
		_, table, _ := strings.Cut(f.get(list).wants(200).body, "<tbody")
		if rows := strconv.Itoa(strings.Count(table, "<tr")); rows != link[2] {
			f.Errorf("%s counts %s, and %s lists %s", path, link[2], list, rows)
		}
	}
}

func TestEachCountOpensWhatItCounts(t *testing.T) {
	t.Parallel()
	later := mailStep
	later.Name, later.Delay = "remind", "1h"
	d := workflow.Definition{Name: "order", Exclusive: "queue", Steps: []workflow.Step{printStep, mailStep, later}}
	f := newFlows(t, d)
	f.start("order", "{}", "1", "2")
	d.Steps[0].Payload = "{}"
	f.setUp(d)
	f.update(func(tx *outbox.Tx) error {
		_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "1", EffectType: "order", Payload: "{}", Key: "order:1b"})
		return err
	})
	f.startChildren("order")
	f.start("order", "{}", "3")
	f.refuse("pass.print")
	f.says("/", "Queued")
	f.listsWhatItCounts("/", 8)
	f.says("/runs?cause=old_definition", "Refresh these runs")
	f.listsWhatItCounts("/trend?name=order", 1)
}

func TestBadgeCountsWhatAttentionLists(t *testing.T) {
	t.Parallel()
	f := newFlows(t)
	f.add("pass.print", "{}", "cart")
	f.add("card.charge", "{}", "cart")
	f.refuse("pass.print")
	f.refuse("card.charge")
	f.update(func(tx *outbox.Tx) error { return tx.PauseTarget("seat.free", "ana", "") })
	f.update(func(tx *outbox.Tx) error { return tx.HoldTarget("mail.send", 3_600_000) })
	page := f.says("/attention", "Waiting for you: 3")
	page.hasBadge("3")
	counted, notes, _ := strings.Cut(page.body, `id="notes"`)
	if strings.Count(counted, `<section class="card`) != 3 || strings.Contains(counted, "mail.send") || !strings.Contains(notes, "mail.send") {
		t.Errorf("the page does not set the three apart:\n%s", page.body)
	}
}

func TestOnlyAnOperatorsPauseIsResumed(t *testing.T) {
	t.Parallel()
	f := newFlows(t)
	f.update(func(tx *outbox.Tx) error { return tx.HoldTarget("mail.send", 3_600_000) })
	storetest.Exec(t, f.db.Path(), `UPDATE targets SET paused = 'answer', paused_at = 1 WHERE name = 'pass.print'`)
	f.says("/attention", "goes on by itself once it is let in", "Try now").lacks(">Resume", "resume it")
	f.says("/relay", "Try now").lacks(">Resume")
	f.update(func(tx *outbox.Tx) error { return tx.PauseTarget("seat.free", "ana", "") })
	f.says("/attention", ">Resume<")
}

func TestTypoInAFilterKeepsTheForm(t *testing.T) {
	t.Parallel()
	f := newFlows(t, checkout())
	f.start("checkout", "{}", "1")
	for field, typed := range map[string]string{"status": "4o2", "since": "yesterdy", "until": "2x"} {
		page := f.get("/runs?step=charge&"+field+"="+typed).wants(400, `value="charge"`, `id="problem"`).lacks("Cancel these runs")
		marked := regexp.MustCompile(`name="(\w+)" value="([^"]*)"[^>]*aria-invalid`).FindAllStringSubmatch(page.body, -1)
		if len(marked) != 1 || marked[0][1] != field || marked[0][2] != typed {
			t.Errorf("%s: the marked fields are %q", field, marked)
		}
	}
}

func TestNoPageOffersToCancelNoRun(t *testing.T) {
	t.Parallel()
	pivot := printStep
	pivot.Pivot = true
	chain := inLine("chain", pivot, confirmStep)
	chain.Again = "{}"
	f := newFlows(t, inLine("order", pivot, confirmStep), chain)
	f.start("order", "{}", "1")
	f.start("chain", "{}", "1")
	f.succeed("pass.print", "{}")
	f.says("/runs?workflow=order").lacks("Refresh these runs")
	f.says("/runs/matching?workflow=order&do=cancel", "None of these runs can be cancelled").lacks("0 runs", "Cancel all")
	f.says("/runs/matching?workflow=chain&do=cancel", "End their chains").lacks("0 runs").
		press("/runs/matching?workflow=chain").wants(200, "No further run of their chains").lacks("0 runs")
}

func TestOnlyAWantedTicketIsOfferedToBeSent(t *testing.T) {
	t.Parallel()
	f := newFlows(t, inLine("order", chargeStep, confirmStep))
	run := f.start("order", "{}", "1")
	f.leaveInDoubt("card.charge")
	const resolve = "/rail/confirm?do=resolve&id="
	f.says(resolve+"2", "Send it now")
	f.get(run + "/cancel").press(run + "/act").wants(200)
	f.says(resolve+"2", "It is then discarded").lacks("Send it now", "can be retried")
}
