package restore

import (
	"fmt"
	"slices"
	"testing"

	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
)

func TestClosedRefundsOfAFileOfSchema32(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	layer := outboxtest.OnOutbox(func(db *outbox.DB) *outbox.DB { return db })
	path := outboxtest.EmptyPath(t)
	layer.Migrate(t, path, outboxtest.Steps(t)[:32])
	layer.ByHand(t, path, `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, status, processed_at)
		SELECT 'O', 'part_refund', '{"amount":3.00,"currency":"MXN"}', column1, column2, column3
		FROM (VALUES ('slip', 'discarded', 1), ('given up', 'discarded', 1), ('cash', 'done', 1), ('sent', 'done', 1), ('open', 'pending', NULL));
	INSERT INTO ledger (effect_key, order_id, effect_type, status, how) VALUES ('cash', 'O', 'part_refund', 'done', 'by hand'), ('sent', 'O', 'part_refund', 'done', 'local');
	INSERT INTO part_refunds (order_id, refund_id, effect_key, amount, to_account, line_items, restock, at_shop, state, created_at, seq)
		VALUES ('O', 'R-1', 'slip', '3.00', '0.00', '[]', 0, '0.00', 'undone', 1, 1), ('O', 'R-2', 'cash', '3.00', '0.00', '[]', 0, '0.00', 'standing', 1, 2)`)
	all, err := closedIn(t.Context(), path, false)
	var got []string
	for _, c := range all {
		got = append(got, fmt.Sprint(c.Key, " ", c.Remarks[0].Word, " ", c.Part != nil))
	}
	if want := []string{"slip undone false", "given up discarded false", "cash paid true"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("closed: %q, want %q (%v)", got, want, err)
	}
}
