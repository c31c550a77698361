//go:build integration

package released

import "strings"

// checkDifferenceShop shows that today's program finds the open differences, the refreshed run and the rejected steps of
// 155f2836 whole, and ends them with the requests that the released program sent from the same data.
func (s *oldShop) checkDifferenceShop(was bookAnswers) {
	s.sameRuns(was.Runs)
	s.wantRows(sqlDifferences, openDifferences)
	s.noChanges("the differences", changes("", was.Differences, s.differences()))
	s.wantRows(`SELECT aggregate_id FROM runs_v WHERE id IN (SELECT id FROM runs WHERE refreshed_seq > 0)`, "refreshed")
	s.close()

	s.sameRequests(was, s.finishDifferenceRuns())
	s.run("doctor")
	s.close()

	s.checkNothingHappenedTwice()
	s.wantRows(`SELECT aggregate_id FROM outbox WHERE effect_type = 'survey' ORDER BY aggregate_id`, "refreshed\nretried\nshipped")
	if len(s.vendors.Mails) > 0 {
		s.t.Errorf("the ticket that the replaced file had discarded was sent: %v", s.vendors.Mails)
	}
}

// differences are the open ones by kind, as the API lists them. It leaves out their numbers, which a restore changes.
func (s *oldShop) differences() fields {
	s.t.Helper()
	byKind := fields{}
	for _, item := range s.get("/api/differences")["items"].([]any) {
		difference := item.(fields)
		delete(difference, "id")
		byKind[difference["kind"].(string)] = difference
	}
	return byKind
}

// finishDifferenceRuns starts the server, closes every difference, brings every run to its end, and returns the requests that
// this took.
func (s *oldShop) finishDifferenceRuns() []string {
	s.openWithRelay()
	if s.restored {
		s.continueRestoredRuns()
	}
	s.closeDifferences()

	for _, key := range []string{"refreshed", "not-refreshed"} {
		s.pay(key, key)
		s.awaitRun(key, "completed", "")
	}

	retried, givenUp := s.ticketID("retried", "ship"), s.ticketID("given-up", "ship")
	if s.restored { // the lost database may have retried them
		s.run("tickets", "resolve", retried, "--not-happened", "--reason", "asked the carrier")
		s.run("tickets", "resolve", givenUp, "--not-happened", "--reason", "asked the carrier")
	}
	s.run("tickets", "retry", retried)
	s.awaitRun("retried", "completed", "")
	s.run("tickets", "discard", givenUp, "--reason", "no such address")
	s.awaitRun("given-up", "rolled_back", "")

	s.wantRows(`SELECT count(*) FROM runs_v WHERE ended_at IS NULL OR incomplete = 1`, "0")
	return s.vendors.Steps.takeRequests()
}

// closeDifferences does again what the replaced file knew.
func (s *oldShop) closeDifferences() {
	idOf := func(kind string) string {
		return s.ask(`SELECT id FROM comanda_differences WHERE kind = '` + kind + `'`)
	}
	s.awaitRun("cancelled", "running", "restored")
	s.run("runs", "cancel", s.runID("cancelled"))
	s.awaitRun("cancelled", "cancelled", "")

	s.run("tickets", "discard", s.ticketID("discarded", "user.created"), "--reason", "bad address")
	s.run("differences", "enter", idOf("movement"))
	s.run("differences", "dismiss", idOf("limit"))
	s.wantRows(sqlDifferences, "no row")
	if history := s.run("credit", "history", "ANA"); !strings.Contains(history, "700.00") {
		s.t.Errorf("the lost payment has not lowered the debt of 1,000 to 700:\n%s", history)
	}
}
