//go:build integration

package released

import (
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"comanda/e2e/internal/e2etest"
)

// keyInMetadata is what stripe-checkout adds to a new request since 4f3bb9bc, for its lookup.
var keyInMetadata = regexp.MustCompile(`&metadata%5Bcomanda_key%5D=[0-9a-f-]+`)

// checkAppShop shows that the checkouts, the source, the limited token, the application's table and the transactional results
// of 4f3bb9bc go on with today's program.
func (s *oldShop) checkAppShop(was bookAnswers) {
	s.sameRuns(was.Runs)
	s.close()

	requests := s.finishCheckouts()
	for i, request := range requests {
		if strings.HasPrefix(request, "next open ") { // that run starts after the upgrade
			requests[i] = keyInMetadata.ReplaceAllString(request, "")
		}
	}
	s.sameRequests(was, requests)
	s.checkTokenLimits()
	s.run("doctor")
	s.close()

	s.checkNothingHappenedTwice()
	for _, key := range s.vendors.Steps.Done {
		if strings.Contains(key, "skipped") {
			s.t.Errorf("a skipped row was sent as %s", key)
		}
	}
	for cart, want := range map[string]int{"shipped": 0, "waiting": 0, "cancelled": 1, "times-out": 1} {
		refunds := s.vendors.refundsOf(paymentOf(cart))
		if len(refunds) != want {
			s.t.Errorf("the cart %s has the refunds %v, want %d", cart, refunds, want)
		}
	}

	s.wantCredits(buildWallet(s.t, "."), "ana done\nblocked dead\ncalled for eva\neva done\n", "ana", "blocked", "eva")
	e2etest.Await(s.t, s.appDB, `SELECT customer, cents FROM wallet ORDER BY customer`, "ana | 500\neva | 500")
}

// finishCheckouts starts the server, brings every run to its end, and returns the requests that this took.
func (s *oldShop) finishCheckouts() []string {
	hasAppFile := s.vendors.App.File != nil
	s.appDB = s.File
	if hasAppFile {
		s.putBackAppFile()
	}
	s.endTimeoutsIn("paid", 24*time.Hour)
	s.openWithRelay()
	if s.restored {
		s.continueRestoredRuns()
	}

	if hasAppFile {
		s.addRows("read-1", "skipped-1", "new") // rows are read in order, so the repeats come before the new one
		s.awaitStep("new", "parcel.ship", "done")
		s.wantRows(`SELECT count(*) FROM outbox WHERE effect_type = 'comanda.row'`, "0")
	}

	s.payAtStripe("shipped") // Stripe repeats an event from before the upgrade
	s.payAtStripe("waiting")
	s.awaitStates("waiting", "completed")

	s.startCheckout("next")
	s.payAtStripe("next")
	s.awaitStates("next", "completed")

	s.close()
	s.endTimeoutsIn("paid", -time.Minute)
	s.open(oldGateway)
	s.awaitStates("times-out", "rolled_back")
	s.payAtStripe("times-out")
	s.awaitStep("times-out", "stripe.refund", "done")
	return s.vendors.Steps.takeRequests()
}

// putBackAppFile makes it as if the application's file had always been in a new directory. The server gets no --app-db,
// since its database remembers the path.
func (s *oldShop) putBackAppFile() {
	s.appDB = filepath.Join(s.t.TempDir(), "app.db")
	s.flags = nil
	s.write(s.appDB, string(s.vendors.App.File))
	s.execute(`UPDATE comanda_app_db SET path = $1`, s.appDB)
}

// checkTokenLimits leaves out the start of a checkout, for which finishCheckouts has used the token.
func (s *oldShop) checkTokenLimits() {
	const envelope = `{"idempotency_key":"by-token","aggregate_id":"by-token",`
	const signal = envelope + `"effect_type":"comanda.signal","payload":{"run":"checkout:later",`
	s.askAsApp(http.StatusOK, http.MethodGet, "/api/runs/"+s.runID("waiting"), "")
	s.askAsApp(http.StatusForbidden, http.MethodGet, "/api/articles", "")
	s.askAsApp(http.StatusForbidden, http.MethodPost, "/api/tickets", envelope+`"effect_type":"parcel.ship","payload":{}}`)
	s.askAsApp(http.StatusForbidden, http.MethodPost, "/api/tickets", signal+`"signal":"payment"}}`)
	s.askAsApp(http.StatusCreated, http.MethodPost, "/api/tickets", signal+`"signal":"approval"}}`)
}
