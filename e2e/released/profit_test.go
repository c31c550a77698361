//go:build integration

package released

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
)

// checkProfitShop shows that the data of a269e49b has costs, tickets in flight, pruned keys and order versions, and that
// today's program honours each.
func (s *oldShop) checkProfitShop(was bookAnswers) {
	// Without tax, 21 mugs brought 160 each, and one of them came back for 240. Of the other 20, one had cost 80 and 19 had cost 110.
	profit := []any{fields{"cost": "2170.00", "profit": "950.00", "without_cost": "100.00"}}
	s.noChanges("the recorded profit", changes("", profit, was.Report["sales"]))
	s.finishInFlight(was)
	s.repeatPruned(was)
	s.followVersions()
	s.wantEffects(slices.Concat(effectsBeforeKill, effectsAfterKill))
	s.run("doctor")
}

// What the vendors had done when the data was recorded, and what they were still to do.
var (
	effectsBeforeKill = []string{"mail pruned", "mail kept", "mail sent", "pi_refund-pruned 100000", "pi_refund-kept 100000", "pi_refund-sent 100000"}
	effectsAfterKill  = []string{"mail lost", "mail pending", "mail inserted", "pi_refund-pending 100000", "pi_part-pending 30000"}
)

const sqlMugsInStock = `SELECT stock FROM articles_v WHERE sku = 'MUG'`

func (s *oldShop) finishInFlight(was bookAnswers) {
	for _, ticket := range []string{
		"refund:refund-sent | processing", "welcome:sent | processing", "welcome:lost | processing", "refund:refund-pending | pending",
		"inventory:stock-pending:MUG | pending", "part_refund:part-pending:R-1 | pending", "welcome:pending | pending", "welcome:inserted | pending",
	} {
		if !strings.Contains(was.Tickets, ticket) {
			s.t.Errorf("the recording lacks %s:\n%s", ticket, was.Tickets)
		}
	}
	s.wantEffects(effectsBeforeKill)
	s.wantRows(sqlMugsInStock, "84")
	s.close()
	s.openWithRelay()
	e2etest.Await(s.t, s.File, `SELECT idempotency_key, detail FROM outbox WHERE status IN ('pending', 'processing')`, harness.NoRow)
	s.wantRows(`SELECT idempotency_key, status, detail FROM outbox WHERE status <> 'done'`, harness.NoRow)
	s.wantRows(sqlMugsInStock, "80") // five have left, and one has come back
}

// openWithRelay starts a server that sends the recorded tickets.
func (s *oldShop) openWithRelay() {
	// A real vendor keeps its address, but these get a new port in each run. A send to another address would go to review.
	s.execute(`UPDATE attempts SET address = replace(address, $1, $2)`, s.vendors.RecordedURL, s.vendors.url)
	s.execute(`UPDATE epochs SET addresses = replace(addresses, $1, $2)`, s.vendors.RecordedURL, s.vendors.url)
	s.noRelay = false
	s.open(oldGateway)
	if s.restored {
		s.run("restore", "--caught-up", "--yes")
	}
}

// continueRestoredRuns also takes those that may have taken another branch, since no lost database has gone on with any.
func (s *oldShop) continueRestoredRuns() {
	s.run("runs", "continue", "--restored", "--yes")
	const sqlBranched = `SELECT id FROM runs WHERE may_have_branched = 1 AND waits_for = 'restored'
		AND id NOT IN (SELECT id FROM outbox WHERE idempotency_key IN (SELECT subject FROM comanda_differences WHERE kind = 'run'))`
	if ids := s.ask(sqlBranched); ids != "no row" {
		s.run(append([]string{"runs", "continue", "--yes"}, strings.Fields(ids)...)...)
	}
}

func (s *oldShop) repeatPruned(was bookAnswers) {
	if strings.Contains(was.Tickets, "pruned") {
		s.t.Errorf("the recording has tickets that should be pruned:\n%s", was.Tickets)
	}
	for user, status := range map[string]string{"pruned": "done", "pruned-discarded": "discarded"} {
		if s.insertWelcome(user) != 0 {
			s.t.Errorf("an INSERT has added the ticket of %s again", user)
		}
		body := string(must(json.Marshal(welcomeTicket(user)))(s.t))
		res := must(s.Client.Do(s.t.Context(), http.MethodPost, s.server.URL+"/api/tickets", body))(s.t)
		if res.Code != http.StatusOK || res.Body.Status != status {
			s.t.Errorf("the repeat of %s gets %s, want 200 and %s", user, res, status)
		}
	}
	s.till("refund-pruned", "POOR")
	s.till("refund-pruned", "POOR", fields{"event_id": "E-again"})
	// The relay's recheck at the gateway may bring the refund's old ticket back at any time, so only a new ticket is wrong.
	s.wantRows(`SELECT idempotency_key FROM outbox WHERE aggregate_id LIKE '%pruned%'
		AND id > (SELECT id FROM outbox WHERE idempotency_key = 'welcome:kept')`, harness.NoRow)
}

// followVersions sends the same edit twice: dated before the recorded version 3, which has three mugs, and after it.
func (s *oldShop) followVersions() {
	s.version("kiosk/edited", 2, 2)
	s.wantRows(sqlMugsInStock, "80")
	s.version("kiosk/edited", 4, 2)
	s.wantRows(sqlMugsInStock, "81")
}

func (s *oldShop) wantEffects(want []string) {
	s.t.Helper()
	want = slices.Sorted(slices.Values(want))
	if got := s.vendors.effects(); !slices.Equal(got, want) {
		s.t.Errorf("the vendors have carried out\n%q, want\n%q", got, want)
	}
}

func (s *oldShop) wantRows(query, want string) {
	s.t.Helper()
	if got := s.ask(query); got != want {
		s.t.Errorf("%s\ngives %q, want %q", query, got, want)
	}
}
