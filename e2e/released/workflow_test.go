//go:build integration

package released

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"comanda/e2e/internal/e2etest"
)

// runAnswers are what a program says of the runs and the periodic entry.
type runAnswers struct {
	Responses fields // of GET /api/runs/ID, by id
	Rows      string // those that a restore does not change either
}

func (s *oldShop) runAnswers() runAnswers {
	s.t.Helper()
	a := runAnswers{Responses: fields{}}
	for id := range strings.SplitSeq(s.ask(`SELECT id FROM runs_v`), "\n") {
		a.Responses[id] = s.get("/api/runs/" + id)
	}
	dropTimeDependent(a.Responses)
	for _, query := range []string{
		`SELECT id, idempotency_key, workflow, aggregate_id, state, failed_step, incomplete, input, started_at, ended_at FROM runs_v ORDER BY id`,
		`SELECT run_key, step, item, undo, ticket_id, status, result FROM run_steps_v ORDER BY run_id, undo, step, item`,
		`SELECT idempotency_key, not_before, due_at FROM outbox WHERE not_before > 0 ORDER BY id`,
		`SELECT name, cron, zone, effect_type, served_at FROM periodic`,
	} {
		a.Rows += s.ask(query) + "\n"
	}
	return a
}

func (s *oldShop) sameRuns(was runAnswers) {
	s.t.Helper()
	is := s.runAnswers()
	s.noChanges("the rows of the runs", changedLines(was.Rows, is.Rows))
	if !s.restored { // a restore makes the runs wait
		s.noChanges("the runs", slices.DeleteFunc(changes("", was.Responses, is.Responses), onlyOffersRefresh))
	}
}

var changedOffers = regexp.MustCompile(`\.offers was \[(.*)\], and is \[refresh ?(.*)\]$`)

// onlyOffersRefresh is true for a released run to which a refresh can give the check of absent members.
func onlyOffersRefresh(change string) bool {
	offers := changedOffers.FindStringSubmatch(change)
	return offers != nil && offers[1] == offers[2]
}

func (s *oldShop) sameRequests(was bookAnswers, requests []string) {
	s.t.Helper()
	s.noChanges("the requests of the runs", changedLines(strings.Join(was.LaterRequests, "\n"), strings.Join(requests, "\n")))
}

// dropTimeDependent removes the fields of runs that change when a delay has passed.
func dropTimeDependent(value any) {
	switch value := value.(type) {
	case fields:
		delete(value, "summary")
		delete(value, "advice")
		delete(value, "due_at")
		for _, member := range value {
			dropTimeDependent(member)
		}
	case []any:
		for _, item := range value {
			dropTimeDependent(item)
		}
	}
}

// checkWorkflowShop shows that today's program finishes the runs of 6acd0954 with the requests that the released program
// sent from the same data: the same keys and bodies, in the same order. The periodic entry, the PINs and the printer work too.
func (s *oldShop) checkWorkflowShop(was bookAnswers) {
	s.sameRuns(was.Runs)
	s.noChanges("the staff and the printer", changes("", was.Staff, s.staffAnswers()))
	s.close()

	s.sameRequests(was, s.finishRuns())
	s.checkPeriodic()
	s.checkPINs()
	s.checkPrinter()
	s.run("doctor")
}

// finishRuns starts the server, brings every run to its end, and returns the requests that this took.
func (s *oldShop) finishRuns() []string {
	s.endDelaysIn(24 * time.Hour)
	s.openWithRelay()
	if s.restored {
		s.continueRestoredRuns()
	}

	// No rollback needs an operator, although the cancelled runs have shipped, which has no undo.
	s.run("targets", "resume", "void")
	s.awaitRun("rolling-back", "rolled_back", "")
	s.awaitRun("cancelled-one-undo", "cancelled", "")
	s.awaitRun("cancelled-no-undo", "cancelled", "")

	s.awaitRun("in-doubt", "running", "in_doubt")
	charge := s.ask(`SELECT id FROM outbox WHERE aggregate_id = 'in-doubt' AND effect_type = 'charge'`)
	s.run("tickets", "resolve", charge, "--not-happened", "--reason", "asked the bank")
	s.run("tickets", "retry", charge, "--reason", "the bank is back")
	s.awaitRun("in-doubt", "completed", "")

	s.wantRows(`SELECT aggregate_id FROM runs_v WHERE state = 'running' ORDER BY id`, "by-rule\nsleeping")
	s.close()
	s.endDelaysIn(-time.Minute)
	s.open(oldGateway)
	s.awaitRun("sleeping", "completed", "")
	s.awaitRun("by-rule", "completed", "")
	s.wantRows(`SELECT count(*) FROM runs_v WHERE incomplete = 1`, "0")
	return s.vendors.Steps.takeRequests()
}

// endDelaysIn moves the end of each delay, since the recorded one may lie before or after today.
func (s *oldShop) endDelaysIn(d time.Duration) {
	s.t.Helper()
	s.execute(`UPDATE outbox SET not_before = $1, due_at = $1 WHERE status = 'pending' AND not_before > 0`, time.Now().Add(d).UnixMilli())
}

// checkPeriodic makes it as if the server had been down for two days, and wants the ticket of the missed slot.
func (s *oldShop) checkPeriodic() {
	s.close()
	s.execute(`UPDATE periodic SET served_at = $1`, time.Now().Add(-48*time.Hour).UnixMilli())
	s.open(oldGateway)
	e2etest.Await(s.t, s.File, `SELECT DISTINCT effect_type, status FROM outbox
		WHERE idempotency_key LIKE 'comanda.periodic:nightly:%T030000Z'`, "report | done")
}
