package e2e

import (
	"html"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/store/lab/testrun"
)

// The demo prints one address and no log. That page says what comanda is, and each of its ways leads to something.
func TestDemoGreetsAVisitor(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	addr := e2etest.FreeAddr(t)
	d := e2etest.StartDemo(t, "--addr", addr)
	if d.Base != "http://"+addr {
		t.Errorf("the demo is at %s, want %s", d.Base, addr)
	}
	page := e2etest.VisitPage(t, d.Base+"/demo", "", 200)
	for _, text := range []string{"comanda is a workflow engine", "sample shop"} {
		if !strings.Contains(page, text) || !strings.Contains(d.Said, text) {
			t.Errorf("the page or the terminal does not say %q:\n%s\n%s", text, d.Said, page)
		}
	}
	for part, want := range map[string]bool{"issue-refund": true, `value="kill"`: true, "part-refund": false} {
		if strings.Contains(page, part) != want {
			t.Errorf("the first page has %s: %v", part, !want)
		}
	}
	ways := regexp.MustCompile(`(?:href|action)="([^"]+)">\s*(?:<button[^>]*>)?<b>(.+?)</b>`).FindAllStringSubmatch(page, -1)
	shows := map[string]string{"The counter": "This is a sample shop. No money moves.", "The outbox": "user-6", "A checkout": "card that is declined", "The lesson": "ORD-2041"}
	if len(ways) != len(shows) {
		t.Fatalf("the ways in are %q", ways)
	}
	for _, way := range ways {
		text, known := shows[way[2]]
		if !known || !strings.Contains(e2etest.VisitPage(t, d.Base+html.UnescapeString(way[1]), "", 200), text) {
			t.Errorf("%s does not show %q", way[2], text)
		}
	}
	if !strings.Contains(e2etest.VisitPage(t, d.Base+"/till", "", 200), " data-demo") {
		t.Error("the till would ask a visitor for its name")
	}

	e2etest.AwaitPage(t, d.Base+"/", `class="headline good"`)
	if alarm := regexp.MustCompile(`class="also (bad|warn).*`).FindString(e2etest.VisitPage(t, d.Base+"/", "", 200)); alarm != "" {
		t.Errorf("the demo does not begin calm: %s", alarm)
	}
	c := harness.NewClient()
	defer c.Close()
	a := must(c.Order(t.Context(), d.Base, harness.OrderBody("EVT-1", "ORD-2041", "CUS-7", "2154.00", harness.Line{SKU: "CF-ARA-500", Quantity: 12})))(t)
	if a.Body.Decision != "refund" {
		t.Errorf("the README's order gets %s", a)
	}
	e2etest.AwaitPage(t, d.Base+"/orders/ORD-2041", "The effects were only recorded in this file")
	if strings.Contains(e2etest.VisitPage(t, d.Base+"/graph", "", 200), ">0</text>") {
		t.Error("the graph has a bare 0 on an arrow")
	}

	must(0, d.Process.Signal(os.Interrupt))(t)
	must(0, d.Wait())(t)
	if regexp.MustCompile(`level=|http://|next start`).MatchString(d.Log.String()) {
		t.Errorf("the demo also prints: %s", &d.Log)
	}
}

// The demo begins with one run of each kind, and each button of the checkout starts one more.
func TestDemoCheckoutCompletesOrRollsBack(t *testing.T) {
	testrun.Slow(t, "each step takes a second")
	d := e2etest.StartDemo(t)
	for _, card := range []string{"good", "declined", "declined"} {
		page := e2etest.VisitPage(t, d.Base+"/demo/checkout", "form=ABCDEFGH23&card="+card, 200)
		if !strings.Contains(page, "cart-ABCDEFGH23") {
			t.Errorf("the %s card leads to a page without its run:\n%s", card, page)
		}
	}
	e2etest.VisitPage(t, d.Base+"/demo/checkout", "form=ABCDEFGH23&card=other", 400)
	e2etest.VisitPage(t, d.Base+"/demo/checkout", "card=good", 400)

	file := must(filepath.Glob(filepath.Join(d.Tmp, "comanda-demo-*", "demo.db")))(t)[0]
	const query = `SELECT state, (SELECT group_concat(effect_type, ' ' ORDER BY effect_type) FROM outbox
		WHERE status = 'done' AND id IN (SELECT ticket_id FROM run_steps_v WHERE run_id = r.id)) FROM runs_v AS r ORDER BY id`
	const pair = "completed | card.charge parcel.ship receipt.send stock.reserve\nrolled_back | stock.free stock.reserve"
	e2etest.Await(t, file, query, pair+"\n"+pair)

	page := e2etest.VisitPage(t, d.Base+"/demo/checkout", "form=ABCDEFGH23&card=later", 200)
	e2etest.Await(t, file, `SELECT step FROM run_steps_v WHERE status = 'waiting' AND timeout_at IS NOT NULL`, "paid")
	e2etest.VisitPage(t, d.Base+regexp.MustCompile(`/runs/\d+/signal`).FindString(page), "name=payment&approved=true", 200)
	e2etest.Await(t, file, `SELECT state FROM runs_v ORDER BY id DESC LIMIT 1`, "completed")
}
