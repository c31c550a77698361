package views

import (
	"testing"

	gocmp "github.com/google/go-cmp/cmp"

	"comanda/store/outbox"
)

// Details that differ in numbers and ids alone are one cause; what a target answered is another.
func TestCauses(t *testing.T) {
	db := openNew(t)
	other := raw(t, db.Path())
	add := func(status, effect, detail string) {
		mustExec(t, other, `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, status, created_at, processed_at, detail)
			SELECT 'O', $2, '{}', 'k' || (count(*) + 1), $1, 1000 + count(*), CASE $1 WHEN 'dead' THEN 1 END, $3 FROM outbox`, status, effect, detail)
	}
	add("dead", "issue_refund", "422 Unprocessable Entity: order ORD-2041 is unknown")
	add("dead", "issue_refund", "422 Unprocessable Entity: order ORD-2042 is unknown")
	add("dead", "issue_refund", "404 Not Found")
	add("dead", "inventory_sync", "404 Not Found")
	add("review", "issue_refund", "gave up after 12 answers that tell nothing: ask the target whether it happened; last: 503 Service Unavailable")
	add("review", "issue_refund", "gave up after 9 answers that tell nothing: ask the target whether it happened; last: 503 Service Unavailable")
	add("dead", "issue_refund", "422 Unprocessable Entity: order 7f3c9a1e-22b1-4c55-9f0e-aa11bb22cc33 is unknown")
	causes := view(t, db, func(tx *Tx) ([]Cause, error) { return tx.Causes(10) })
	want, got := [][]int64{{7, 2, 1}, {6, 5}, {4}, {3}}, make([][]int64, len(causes))
	for i, c := range causes {
		for _, one := range c.Tickets {
			got[i] = append(got[i], one.ID)
		}
	}
	if diff := gocmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	if got := view(t, db, func(tx *Tx) ([]Cause, error) { return tx.Causes(1) }); len(got) != 1 {
		t.Errorf("of one cause there are %d", len(got))
	}
	mustExec(t, other, `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, status, processed_at)
		WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1001) SELECT 'O', 'x', '{}', 'many' || i, 'dead', 1 FROM n`)
	if got := view(t, db, func(tx *Tx) ([]Cause, error) { return tx.Causes(10) }); len(got) != 5 || len(got[0].Tickets) != MostOpen || !got[0].Partial || got[1].Partial {
		t.Errorf("a flood of one type leaves %d causes, the first with %d tickets", len(got), len(got[0].Tickets))
	}
}

// Where a ticket has a cause, that and its arguments group it, whatever its sentence says.
func TestCausesGoByCodeAndArguments(t *testing.T) {
	failed := func(sentence, answer string) outbox.Reason {
		return outbox.NewReason(sentence, outbox.CauseFailed).Quoting(outbox.Reason{Detail: answer})
	}
	var tickets []OpenTicket
	for _, why := range []outbox.Reason{
		failed("one wording", "card 12 expired"), failed("another wording", "card 34 expired"), failed("one wording", "no funds"),
		outbox.NewReason("one wording", outbox.CauseNotOwed), outbox.NewReason("one wording", outbox.CausePaidAlready),
	} {
		tickets = append(tickets, OpenTicket{Detail: why.Detail, cause: why.Cause})
	}
	causes := byCause(tickets)
	if len(causes) != 4 || len(causes[0].Tickets) != 2 || causes[2].Key() == causes[3].Key() {
		t.Errorf("the causes are %+v", causes)
	}
}
