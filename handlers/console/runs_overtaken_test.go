package console

import (
	"testing"

	"comanda/schema/workflow"
	"comanda/store/outbox"
)

func (f flows) tryAgain(name, aggregate string) {
	f.Helper()
	f.update(func(tx *outbox.Tx) error {
		_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: aggregate, EffectType: name, Payload: "{}", Key: "again:" + aggregate})
		return err
	})
}

func TestRefreshOfAListLeavesOutAnOvertakenRun(t *testing.T) {
	t.Parallel()
	f := newFlows(t, oneStep(workflow.Step{Payload: `error("typo")`}))
	f.start("notify", `{}`, "ana", "beto")
	f.tryAgain("notify", "ana")
	f.setUp(oneStep(workflow.Step{Payload: `{}`}))
	const path = "/runs/matching?workflow=notify"
	f.says(path+"&do=refresh", "1 run is left out").press(path).wants(200, "1 run is left out")
	included := f.says(path + "&do=refresh").open("Include those with a later run…").wants(200).lacks("is left out")
	included.press(path+"&amp;ignore_later_runs=1").wants(200, "1 run").lacks("is left out")
	f.get(path+"&do=refresh").follow().wants(200, "No run needs this")
}

func TestRetryOfAllMatchesChecksForALaterRunAtItsConfirmation(t *testing.T) {
	t.Parallel()
	f := newFlows(t, checkout())
	f.start("checkout", `{}`, "cart")
	f.end("seat.reserve", func(tx *outbox.Tx, token string, id int64) (bool, error) {
		return tx.ParkFor(token, id, outbox.Plainly("stopped"))
	})
	f.plan()
	const path = "/rail/confirm?do=retry&all=1&type=seat.reserve"
	confirmation := f.says(path).lacks("is left out")
	f.tryAgain("checkout", "cart")
	confirmation.press("/rail/act", "reason", "fixed", "confirm", "send again").wants(200, "1 run is left out")
	included := f.says(path, "1 run is left out").open("Include those with a later run…")
	included.press("/rail/act", "reason", "fixed", "confirm", "send again").wants(200).lacks("is left out")
	f.claimAll("seat.reserve", serviceURL)
}
