package store

import (
	"strings"
	"testing"

	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
	"comanda/store/views"
)

// A reconciliation reads no table that grows with the years from end to end.
func TestReconciliationPlans(t *testing.T) {
	pgtest.FileOnly(t, "SQLite's plans")
	db := open(t, migratedPath(t), db.Options{})
	for query, indexes := range map[string]string{
		sqlText("views.sqlOrdersWithRefunds"):  "ledger_refunded_at movements_outside outbox_pending outbox_processing outbox_aside",
		sqlText("views.sqlOrderByReceipt"):     "attempts_receipt pruned_refund_receipt",
		sqlText("shop.sqlOrdersPaidBy"):        "sales_payments",
		sqlText("views.sqlRefundsToReconcile"): "outbox_order_id ledger_order_id",
		sqlText("views.sqlRefundTrail"):        "attempts_ticket_id",
	} {
		got := plan(t, db, query)
		for index := range strings.FieldsSeq(indexes) {
			if !strings.Contains(got, index) || strings.Contains(got, "SCAN ledger") || strings.Contains(got, "SCAN orders") || strings.Contains(got, "SCAN attempts") {
				t.Errorf("%s is not used alone: %s", index, got)
			}
		}
	}
}

func TestWholeRefundIsReconciledAsNoPart(t *testing.T) {
	for amount, isPart := range map[string]bool{"2154.00": false, "2153.99": true} {
		s := soldShop(t)
		s.giveBack("R", amount)
		refunds := view(t, s.db, func(tx *outbox.Tx) ([]views.Refund, error) { return views.In(tx).RefundsOf("O") })
		if len(refunds) != 1 || refunds[0].Part != isPart {
			t.Errorf("a refund of %s is listed as %+v", amount, refunds)
		}
	}
}
