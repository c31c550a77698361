package store

import (
	"fmt"
	"strings"
	"testing"

	"comanda/store/lab/testrun"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// Each story is of one refund of the payment "pay", which was sent under the key k and has no answer yet.
func TestNewsOfARefund(t *testing.T) {
	testrun.Slow(t, "a file for each case")
	for story, want := range map[string]string{
		"key:done":                              "done",
		"pending id:done":                       "done",
		"succeeded intent:failed":               "review",
		"id:done":                               "processing",
		"id:done pending":                       "done",
		"pending id:failed":                     "review",
		"succeeded id:done id:failed id:done":   "review",
		"key:failed succeeded":                  "review",
		"pending payment:done payment:failed":   "processing",
		"pending elsewhere:done":                "processing",
		"succeeded id:failed by-hand id:failed": "done",
		"succeeded id:failed again key:done":    "pending",
		"stored-500 absent key:done":            "review",
		"stored-500 absent key:done confirmed":  "review",
		"foreign key:done":                      "processing",
	} {
		t.Run(story, func(t *testing.T) {
			_, db, _, b := sending(t)
			mustExec(t, raw(t, db.Path()), `UPDATE outbox SET payload = '{"refs":{"payment":"pay"}}'`)
			attempt := begin(t, db, b).ID
			for step := range strings.FieldsSeq(story) {
				update(t, db, func(tx *outbox.Tx) error { return newsStep(tx, b, attempt, step) })
			}
			if got := view(t, db, func(tx *outbox.Tx) (outbox.Ticket, error) { return tx.Ticket(b.Ticket) }); got.Status != want {
				t.Errorf("%s: %s (%s), want %s", story, got.Status, got.Detail, want)
			}
			wantNumber(t, db, 0, `SELECT (SELECT count(*) FROM ledger) - (SELECT count(*) FROM outbox WHERE status = 'done' OR `+fmt.Sprint(strings.HasSuffix(story, "confirmed"))+`)`)
			wantNumber(t, db, 0, `SELECT count(*) FROM (`+strings.TrimSuffix(sqlText("doctor.sqlNoCountWrong"), ";")+`) AS broken`)
		})
	}
}

func newsStep(tx *outbox.Tx, b outbox.Begin, attempt int64, step string) (err error) {
	by, outcome, isNews := strings.Cut(step, ":")
	switch {
	case isNews:
		n := map[string]shop.News{"key": {Key: "k"}, "id": {Receipt: "re_1", Payment: "pay"}, "intent": {Key: "k", Payment: "pi_of_pay"},
			"payment": {Receipt: "re_by_hand", Payment: "pay"}, "elsewhere": {Receipt: "re_1", Payment: "other"}}[by]
		n.Outcome = outbox.Evidence(outcome)
		_, err = shop.In(tx).Hear(n)
	case step == "by-hand":
		_, err = shop.Operator(tx).Act(b.Ticket, operator.TicketAction{Do: outbox.ActResolve, Happened: true, LedgerType: outbox.LedgerRefund})
	case step == "again":
		_, err = shop.Operator(tx).Act(b.Ticket, operator.TicketAction{Do: outbox.ActRetry, SendAgain: true})
	case step == "confirmed":
		_, err = tx.Remember(b.Ticket, outbox.LedgerRefund, "remote")
	case step == "absent":
		_, err = tx.ResetUnknownSends(b.Token, b.Ticket)
	default:
		e := map[string]outbox.Ended{"pending": {Outcome: "pending", Receipt: "re_1"}, "succeeded": {Outcome: "done", Receipt: "re_1"},
			"stored-500": {Outcome: "unknown", Final: true}, "foreign": {Outcome: "unclear", Final: true}}[step]
		e.ID = attempt
		if err = tx.EndAttempt(e); err == nil && step == "succeeded" {
			_, err = tx.Remember(b.Ticket, outbox.LedgerRefund, "remote")
		}
		if err == nil {
			err = shop.In(tx).ApplyNews(b.Ticket)
		}
	}
	return err
}
