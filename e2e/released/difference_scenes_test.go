//go:build integration

package released

import (
	"fmt"
	"net/http"
	"path/filepath"

	"comanda/store/db"
)

// differenceSettings are those of the shop of 155f2836. moreSteps end its workflow "order".
func differenceSettings(moreSteps string) string {
	return profitSettings + stepEffects() + fmt.Sprintf(differenceDefinitions, moreSteps)
}

const differenceDefinitions = `
[workflow.order]
step = [
  { name = 'reserve', effect = 'reserve', undo = 'free' },
  { name = 'payment', after = ['reserve'], signal = 'payment' },
  { name = 'ship', after = ['payment'], effect = 'ship', payload = '.steps', pivot = true, on-rejection = 'wait' },
  %s
]
`

// surveyStep is the step that a deploy adds, and that a run gets by a refresh.
const surveyStep = `{ name = 'survey', after = ['ship'], effect = 'survey', payload = '{ parcel: .steps.ship.id }' },`

// tradeThroughRestore is the life of that shop. A run's aggregate says what the run stands for in the recording.
func (s *oldShop) tradeThroughRestore() {
	database := s.File
	if db.IsURL(database) { // only the restore of a file finds differences, so the shop moves there afterwards
		s.File = filepath.Join(s.Dir, "test.db")
	}
	s.settings = differenceSettings("")
	s.open(oldGateway)
	s.run("credit", "set", "ANA", "50000", "MXN")
	s.run("credit", "mode", "account", "ANA")
	s.sellWithCosts()
	s.till("refunded", "POOR")
	s.till("debt", "ANA", onCredit)
	s.noRelay = true // from here on no request waits for its tickets

	s.restoreOverLaterWork()
	s.refreshOneOfTwoRuns()
	s.rejectShipments("retried", "given-up")
	s.close()

	if db.IsURL(database) {
		s.run("move", "--from", s.File, "--to", database)
		s.File = database
	}
	s.open(oldGateway)
	s.vendors.Steps.takeRequests() // only the later ones are recorded
}

// restoreOverLaterWork makes a backup, goes on working, and restores the backup. That leaves four open differences.
func (s *oldShop) restoreOverLaterWork() {
	s.startOrder("cancelled")
	s.run("targets", "pause", "user.created")
	s.post("/api/tickets", welcomeTicket("discarded"))
	backup := filepath.Join(s.Dir, "earlier.db")
	s.run("backup", backup)

	s.run("credit", "pay", "ANA", "300.00", "MXN", "--id", "lost-payment")
	s.run("credit", "set", "ANA", "60000", "MXN")
	s.run("tickets", "discard", "--reason", "bad address", s.ticketID("discarded", "user.created"))
	s.run("runs", "cancel", s.runID("cancelled"))
	s.awaitRun("cancelled", "cancelled", "")
	s.close()

	s.run("restore", backup)
	s.noRelay = false
	s.open(oldGateway)
	s.noRelay = true
	s.run("targets", "resume", "user.created")
	s.run("restore", "--caught-up")
	s.awaitStep("discarded", "user.created", "review")
	s.awaitRun("cancelled", "running", "restored")
	s.wantRows(sqlDifferences, openDifferences)
}

const (
	sqlDifferences  = `SELECT kind FROM comanda_differences ORDER BY kind`
	openDifferences = "limit\nmovement\nrun\nticket"
)

// refreshOneOfTwoRuns deploys surveyStep while two runs wait for their payments.
func (s *oldShop) refreshOneOfTwoRuns() {
	s.startOrder("refreshed")
	s.startOrder("not-refreshed")
	s.close()

	s.settings = differenceSettings(surveyStep)
	s.noRelay = false
	s.open(oldGateway)
	s.noRelay = true
	s.run("runs", "refresh", s.runID("refreshed"))

	// A lookup is trusted only if it finds a finished ticket of its effect, so each effect gets one.
	s.startOrder("shipped")
	s.pay("shipped", "shipped")
	s.awaitRun("shipped", "completed", "")
	s.startOrder("freed")
	s.run("runs", "cancel", s.runID("freed"))
	s.awaitRun("freed", "cancelled", "")
}

// rejectShipments returns when each run waits at its rejected step.
func (s *oldShop) rejectShipments(keys ...string) {
	for _, key := range keys {
		s.vendors.Steps.failOnce(map[string]int{key + " ship": http.StatusUnprocessableEntity})
		s.startOrder(key)
		s.pay(key, key)
		s.awaitRun(key, "running", "refused")
	}
}

// startOrder returns when the run waits for its payment.
func (s *oldShop) startOrder(key string) {
	s.t.Helper()
	s.startRun("order", key)
	s.awaitRows(`SELECT status FROM run_steps_v WHERE step = 'payment' AND run_key = '`+key+`'`, "waiting")
}

func (s *oldShop) ticketID(aggregate, effect string) string {
	s.t.Helper()
	return s.ask(`SELECT id FROM outbox WHERE aggregate_id = '` + aggregate + `' AND effect_type = '` + effect + `'`)
}
