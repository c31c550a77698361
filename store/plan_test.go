package store

import (
	"slices"
	"strings"
	"testing"

	"comanda/store/pgtest"
	"comanda/store/testrun"
)

// plans are those of the statements that run at every event, claim or settlement. None scans finished tickets.
var plans = []struct{ name, text, want string }{
	{"pending types", sqlPendingTypes, "CO-ROUTINE kinds | SETUP | SEARCH outbox USING COVERING INDEX outbox_pending | RECURSIVE STEP | SCAN kinds | " +
		"CORRELATED SCALAR SUBQUERY 2 | SEARCH outbox USING COVERING INDEX outbox_pending (effect_type>?) | SCAN kinds"},
	{"new heads", sqlNew, "SEARCH outbox USING COVERING INDEX outbox_pending (effect_type=? AND due_at=?)"}, // in id order, without sorting
	{"delayed heads", sqlDelayed, "MERGE (UNION ALL) | LEFT | SEARCH outbox USING COVERING INDEX outbox_pending (effect_type=? AND due_at>? AND due_at<?) | USE TEMP B-TREE FOR ORDER BY | " +
		"RIGHT | SEARCH outbox USING COVERING INDEX outbox_pending (effect_type=? AND due_at>?) | USE TEMP B-TREE FOR ORDER BY"},
	{"mark", sqlSetClaimed, "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 1 | SCAN json_each VIRTUAL TABLE INDEX 1:"},
	{"leases", sqlLeases, "SCAN outbox USING INDEX outbox_processing | USE TEMP B-TREE FOR GROUP BY"},
	{"in flight", sqlInFlight, "SCAN outbox USING INDEX outbox_processing | USE TEMP B-TREE FOR ORDER BY"},
	{"charge", sqlCharge, "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?)"},
	{"free", sqlFree, "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?)"},
	{"suspects", sqlSuspects, "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 1 | SCAN json_each VIRTUAL TABLE INDEX 1:"},
	{"a claim's tickets", sqlOfClaim, "SEARCH outbox USING COVERING INDEX outbox_processing (claim_token=?)"},
	{"park", sqlParkCrashing, "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?)"},
	{"done", sqlDone, "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 1 | SCAN json_each VIRTUAL TABLE INDEX 1:"},
	{"ledger", sqlInsertLedger, "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 1 | SCAN json_each VIRTUAL TABLE INDEX 1:"},
	{"effects", sqlInsertEffects, "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 1 | SCAN json_each VIRTUAL TABLE INDEX 1:"},
	{"requeue", sqlRequeue, "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?)"},
	{"park a ticket", sqlPark, "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?)"},
	{"bury", sqlBury, "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?)"},
	{"soonest wait", sqlSoonest, "SEARCH outbox USING COVERING INDEX outbox_pending (effect_type=? AND due_at>?)"},
	{"freeze", sqlFreeze, "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?)"},
	{"end an attempt", sqlEndAttempt, "SEARCH attempts USING INTEGER PRIMARY KEY (rowid=?)"},
	{"unknown sends", sqlUnknown, "SEARCH attempts USING INDEX attempts_unknown (ticket_id=?)"},
	{"control key", sqlControl, "SEARCH a USING INDEX attempts_done (target=?) | SEARCH o USING INTEGER PRIMARY KEY (rowid=?)"},
	{"close unknown", sqlCloseUnknown, "SEARCH attempts USING INDEX attempts_unknown (ticket_id=?)"},
	{"done by evidence", sqlDoneByEvidence, "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?)"},
	{"ledger by evidence", sqlLedgerByEvidence, "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?)"},
	{"any compensating", sqlAnyCompensating, "COMPOUND QUERY | LEFT-MOST SUBQUERY | SCAN orders USING COVERING INDEX orders_compensating | UNION ALL | SCAN returns USING COVERING INDEX returns_awaiting"},
	{"open line", sqlOpenLine, "SEARCH outbox USING INDEX outbox_order_id (aggregate_id=?)"},
	{"event or order", sqlKnown, "COMPOUND QUERY | LEFT-MOST SUBQUERY | SEARCH events USING COVERING INDEX sqlite_autoindex_events_1 (event_id=?) | UNION ALL | SEARCH orders USING COVERING INDEX sqlite_autoindex_orders_1 (order_id=?)"},
	{"event", sqlEvent, "SEARCH events USING INDEX sqlite_autoindex_events_1 (event_id=?)"},
	{"order", sqlOrder, "SEARCH orders USING INDEX sqlite_autoindex_orders_1 (order_id=?) | CORRELATED SCALAR SUBQUERY 1 | SEARCH m USING INDEX movements_order (order_id=?)"},
	{"terms", sqlTerms, "COMPOUND QUERY | LEFT-MOST SUBQUERY | CO-ROUTINE k | SCAN CONSTANT ROW | SCAN k | SEARCH c USING PRIMARY KEY (customer_id=?) LEFT-JOIN | SEARCH l USING PRIMARY KEY (customer_id=? AND currency=?) LEFT-JOIN | SCALAR SUBQUERY 1 | SEARCH b USING INTEGER PRIMARY KEY (rowid=?) | " +
		"UNION ALL | SEARCH c USING INDEX customers_by_name (name_fold=?) | SEARCH l USING PRIMARY KEY (customer_id=? AND currency=?) LEFT-JOIN | SCALAR SUBQUERY 4 | SEARCH b USING INTEGER PRIMARY KEY (rowid=?)"},
	{"namesakes", sqlCustomersCalled, "MERGE (UNION) | LEFT | SEARCH c USING INDEX customers_by_id (id_fold=?) | SCALAR SUBQUERY 1 | SEARCH b USING INTEGER PRIMARY KEY (rowid=?) | USE TEMP B-TREE FOR LAST 3 TERMS OF ORDER BY | " +
		"RIGHT | SEARCH c USING INDEX customers_by_name (name_fold=?) | SCALAR SUBQUERY 3 | SEARCH b USING INTEGER PRIMARY KEY (rowid=?) | USE TEMP B-TREE FOR LAST 3 TERMS OF ORDER BY"},
	{"share", sqlOrderEntries, "SEARCH credit_entries USING INDEX credit_entries_order (order_id=?)"},
	{"history", sqlEntries, "SEARCH credit_entries USING INDEX credit_entries_customer (customer_id=? AND seq<?)"},
	{"credit", sqlCreditLimit, "SEARCH credit_limits USING PRIMARY KEY (customer_id=? AND currency=?)"},
	{"an order's class", sqlClass, "SEARCH classes USING PRIMARY KEY (order_id=?)"},
	{"without a class", sqlUnclassified, "SEARCH o USING INTEGER PRIMARY KEY (rowid>?) | SEARCH c USING PRIMARY KEY (order_id=?) LEFT-JOIN"},
	{"ticket", sqlTicket, "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?)"},
	{"attempts", sqlAttempts, "SEARCH attempts USING INDEX attempts_ticket_id (ticket_id=?)"},
	{"order's tickets", sqlOrderTickets, "SEARCH outbox USING INDEX outbox_order_id (aggregate_id=?)"},
	{"duplicates", sqlDuplicateEffects, "SCAN d | CORRELATED SCALAR SUBQUERY 2 | CO-ROUTINE two | SEARCH external_effects_log USING COVERING INDEX external_effects_log_key (effect_key=?) | SCAN two"},
	{"oldest pending", sqlOldestPending, "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | SCALAR SUBQUERY 2 | SEARCH outbox USING COVERING INDEX outbox_pending | LIST SUBQUERY 1 | SCAN outbox USING INDEX outbox_accepted | CREATE BLOOM FILTER"},
	{"pending at the target", sqlAtTarget, "SCAN outbox USING INDEX outbox_accepted"},
	{"depth at the target", sqlDepthAtTarget, "SCAN outbox USING INDEX outbox_accepted"},
	{"tickets", ticketLists[""].all, "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 1 | SEARCH outbox USING INTEGER PRIMARY KEY (rowid<?)"},
	{"tickets of a type", ticketLists[""].ofType,
		"SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 1 | SEARCH outbox USING COVERING INDEX outbox_effect_type (effect_type=? AND id<?)"},
	{"done tickets", ticketLists["done"].all, "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 1 | SEARCH outbox USING INTEGER PRIMARY KEY (rowid<?)"},
	{"done tickets of a type", ticketLists["done"].ofType,
		"SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 1 | SEARCH outbox USING INDEX outbox_effect_type (effect_type=? AND id<?)"},
	{"dead tickets", ticketLists["dead"].all, "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 1 | SEARCH outbox USING COVERING INDEX outbox_dead (id<?)"},
	{"dead tickets of a type", ticketLists["dead"].ofType,
		"SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 1 | SEARCH outbox USING COVERING INDEX outbox_aside (status=? AND effect_type=? AND id<?)"},
	{"pending tickets", ticketLists["pending"].all, "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 1 | SCAN outbox USING COVERING INDEX outbox_pending | USE TEMP B-TREE FOR ORDER BY"},
	{"pending tickets of a type", ticketLists["pending"].ofType, "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 1 | SEARCH outbox USING COVERING INDEX outbox_pending (effect_type=?) | USE TEMP B-TREE FOR ORDER BY"},
	{"claimed tickets", ticketLists["processing"].all, "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 1 | SCAN outbox USING COVERING INDEX outbox_processing | USE TEMP B-TREE FOR ORDER BY"},
	{"claimed tickets of a type", ticketLists["processing"].ofType, "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 1 | SCAN outbox USING INDEX outbox_processing | USE TEMP B-TREE FOR ORDER BY"},
	{"an order's tickets in a state", sqlTicketsOrder, "SEARCH outbox USING INDEX outbox_order_id (aggregate_id=? AND rowid<?)"},
	{"counts of what is open", sqlCountsOpen, "COMPOUND QUERY | LEFT-MOST SUBQUERY | SCAN outbox USING COVERING INDEX outbox_pending | UNION ALL | SCAN outbox USING COVERING INDEX outbox_processing"},
	{"counts of what rests", sqlCountsRest, "SCAN ticket_counts | USE TEMP B-TREE FOR GROUP BY"},
	{"a type's counts of what is open", sqlTypeOpen, "COMPOUND QUERY | LEFT-MOST SUBQUERY | SEARCH outbox USING COVERING INDEX outbox_pending (effect_type=?) | UNION ALL | SCAN outbox USING INDEX outbox_processing"},
	{"a type's counts of what rests", sqlTypeRest, "SEARCH ticket_counts USING PRIMARY KEY (effect_type=?)"},
	{"an order's counts", sqlOrderCounts, "SEARCH outbox USING INDEX outbox_order_id (aggregate_id=?) | USE TEMP B-TREE FOR GROUP BY"},
	{"stuck tickets", sqlStuckTickets, "SEARCH outbox USING INDEX outbox_aside (status=? AND effect_type=?) | SEARCH o USING INDEX sqlite_autoindex_orders_1 (order_id=?) LEFT-JOIN | CORRELATED SCALAR SUBQUERY 1 | SEARCH attempts USING INDEX attempts_unknown (ticket_id=?) | CORRELATED SCALAR SUBQUERY 2 | SEARCH ledger USING PRIMARY KEY (effect_key=?) | CORRELATED SCALAR SUBQUERY 3 | SEARCH questions USING PRIMARY KEY (order_id=?) | CORRELATED SCALAR SUBQUERY 4 | SEARCH movements USING INDEX movements_order (order_id=?)"},
	{"queued tickets", sqlQueuedTickets, "SEARCH outbox USING INDEX outbox_pending (effect_type=?) | SEARCH o USING INDEX sqlite_autoindex_orders_1 (order_id=?) LEFT-JOIN"},
	{"carried tickets", sqlCarriedTickets, "SCAN outbox USING INDEX outbox_processing | SEARCH o USING INDEX sqlite_autoindex_orders_1 (order_id=?) LEFT-JOIN"},
	{"stuck orders", sqlStuckOrders, "CO-ROUTINE stuck | COMPOUND QUERY | LEFT-MOST SUBQUERY | SCAN outbox USING INDEX outbox_dead | UNION ALL | SCAN outbox USING INDEX outbox_review | USE TEMP B-TREE FOR count(DISTINCT) | SCAN stuck | CORRELATED SCALAR SUBQUERY 1 | SEARCH questions USING PRIMARY KEY (order_id=?)"},
	{"settle differences", sqlSettleDifferences, "SEARCH events USING INDEX events_order_id (order_id=?)"},
	{"moved on", sqlMovedOn, "COMPOUND QUERY | LEFT-MOST SUBQUERY | SEARCH outbox USING INDEX outbox_order_id (aggregate_id=?) | UNION ALL | SEARCH deliveries USING INDEX deliveries_order (order_id=?) | UNION ALL | SEARCH deliveries USING INDEX deliveries_payment (payment_id=?) | SCALAR SUBQUERY 3 | SEARCH sales USING INDEX sqlite_autoindex_sales_1 (order_id=?) | UNION ALL | SEARCH operator_log USING INDEX operator_log_subject (subject=?) | UNION ALL | SEARCH pruned_orders USING PRIMARY KEY (order_id=?) | UNION ALL | SCAN epochs"},
	{"waiting deliveries", sqlWaitingDeliveries, "SEARCH deliveries USING INDEX deliveries_of (source=? AND state=? AND id>?) | SEARCH b USING INTEGER PRIMARY KEY (rowid=?) LEFT-JOIN | SEARCH a USING INTEGER PRIMARY KEY (rowid=?) LEFT-JOIN"},
	{"settle a delivery", sqlSettleDelivery, "SEARCH deliveries USING INTEGER PRIMARY KEY (rowid=?)"},
	{"settle an order's deliveries", sqlSettleHeld, "SEARCH deliveries USING INDEX deliveries_order (order_id=?)"},
	{"an order's deliveries", sqlOrderDeliveries, "SEARCH deliveries USING INDEX deliveries_order (order_id=?)"},
	{"refunds at the shop", sqlTakenBack, "SEARCH deliveries USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 2 | COMPOUND QUERY | LEFT-MOST SUBQUERY | SEARCH deliveries USING COVERING INDEX deliveries_order (order_id=?) | UNION ALL | SEARCH deliveries USING COVERING INDEX deliveries_payment (payment_id=?)"},
	{"deliveries of a source in a state", sqlDeliveriesOf, "SEARCH deliveries USING INDEX deliveries_of (source=? AND state=? AND id<?)"},
	{"deliveries in a state", sqlDeliveriesIn, "SEARCH deliveries USING INTEGER PRIMARY KEY (rowid<?)"},
	{"deliveries of a source", sqlDeliveriesFrom, "SEARCH deliveries USING INTEGER PRIMARY KEY (rowid<?)"},
	{"deliveries that were set aside", sqlDeliveriesAside, "SEARCH deliveries USING INDEX deliveries_aside (id<?)"},
	{"deliveries by state", sqlDeliveryCounts, "SCAN deliveries USING COVERING INDEX deliveries_of"},
	{"sources with something that waits", sqlWaitingSources, "SCAN sources | SEARCH deliveries USING COVERING INDEX deliveries_of (source=? AND state=?)"},
	{"set aside", sqlAsideCount, "SCAN deliveries USING COVERING INDEX deliveries_aside"},
	{"bodies to forget", sqlOldBodies, "SEARCH deliveries USING INDEX deliveries_bodies (source=? AND settled_at>? AND settled_at<?)"},
	{"sale", sqlSale, "SEARCH sales USING INDEX sqlite_autoindex_sales_1 (order_id=?)"},
	{"sales with a payment", sqlSalesPaidBy, "SEARCH sales USING INDEX sales_payments (payment_id=?) | LIST SUBQUERY 3 | MERGE (UNION) | LEFT | SCAN CONSTANT ROW | RIGHT | SEARCH names USING COVERING INDEX names_thing (thing=?) | SCALAR SUBQUERY 2 | SEARCH names USING PRIMARY KEY (name=?) | USE TEMP B-TREE FOR ORDER BY"},
	{"why orders wait for a person", sqlHeldCauses, "SCAN sales USING COVERING INDEX sales_causes"},
	{"orders that wait for one cause", sqlHeldFor, "SEARCH sales USING INDEX sales_causes (cause=? AND seq<?)"},
	{"orders that wait for a person", sqlHeldSales, "SEARCH sales USING INDEX sales_held (seq<?)"},
	{"notices", sqlNotices, "SEARCH sales USING INDEX sales_notices (seq<?) | CORRELATED SCALAR SUBQUERY 1 | SEARCH questions USING PRIMARY KEY (order_id=?)"},
	{"found by pull", sqlFoundByPull, "SEARCH sales USING INDEX sales_pulled (source=?) | CORRELATED SCALAR SUBQUERY 1 | SEARCH d USING INDEX deliveries_order (order_id=?)"},
	{"tickets that have not begun", sqlStopTicket, "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | CORRELATED SCALAR SUBQUERY 1 | SEARCH attempts USING INDEX attempts_unknown (ticket_id=?) | CORRELATED SCALAR SUBQUERY 2 | SEARCH ledger USING PRIMARY KEY (effect_key=?)"},
	{"tickets to withdraw", sqlWithdraw, "SEARCH outbox USING INDEX outbox_order_id (aggregate_id=?) | CORRELATED SCALAR SUBQUERY 1 | SEARCH attempts USING INDEX attempts_unknown (ticket_id=?) | CORRELATED SCALAR SUBQUERY 2 | SEARCH ledger USING PRIMARY KEY (effect_key=?)"},
	{"tickets of a stopped decision", sqlStopAnnounced, "SEARCH outbox USING INDEX outbox_order_id (aggregate_id=?) | CORRELATED SCALAR SUBQUERY 1 | SEARCH attempts USING INDEX attempts_unknown (ticket_id=?) | CORRELATED SCALAR SUBQUERY 2 | SEARCH ledger USING PRIMARY KEY (effect_key=?)"},
	{"unfinished tickets", sqlUnfinished, "SEARCH outbox USING INDEX outbox_order_id (aggregate_id=?) | USING INDEX sqlite_autoindex_targets_1 FOR IN-OPERATOR"},
	{"refused", sqlRefusedPage, "SEARCH refused_bodies USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 6 | SCAN r" +
		" | CORRELATED SCALAR SUBQUERY 1 | SEARCH d USING COVERING INDEX deliveries_once (source=? AND digest=?)" +
		" | CORRELATED SCALAR SUBQUERY 4 | COMPOUND QUERY | LEFT-MOST SUBQUERY | SEARCH orders USING INDEX sqlite_autoindex_orders_1 (order_id=?)" +
		" | UNION ALL | SEARCH events USING INDEX events_order_id (order_id=?)" +
		" | CORRELATED SCALAR SUBQUERY 5 | SEARCH e USING COVERING INDEX sqlite_autoindex_events_1 (event_id=?) | USE TEMP B-TREE FOR GROUP BY"},
	{"differing", sqlDifferingPage, "SEARCH events USING INDEX events_differing (seq<?)"},
	{"differing events", sqlDifferingCount, "SCAN events USING INDEX events_differing"},
	{"operator log", sqlActsPage, "SEARCH operator_log USING INTEGER PRIMARY KEY (rowid<?)"},
	{"a ticket by its key", sqlKeyTicket, "SEARCH outbox USING COVERING INDEX sqlite_autoindex_outbox_1 (idempotency_key=?)"},
	{"an order by a key", sqlKeyOrder, "COMPOUND QUERY | LEFT-MOST SUBQUERY | SEARCH ledger USING PRIMARY KEY (effect_key=?) | UNION ALL | SEARCH external_effects_log USING INDEX external_effects_log_key (effect_key=?)"},
	{"done of a type", sqlDoneOf, "SCAN ticket_counts"},
	{"depth of what waits", sqlDepthPending, "SCAN outbox USING COVERING INDEX outbox_pending | LIST SUBQUERY 1 | SCAN outbox USING INDEX outbox_accepted | CREATE BLOOM FILTER"},
	{"depth of what is carried out", sqlDepthProcessing, "SCAN outbox USING INDEX outbox_processing | USE TEMP B-TREE FOR GROUP BY"},
	{"when a ticket was put", sqlCreatedAt, "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?)"},
}

// fillDone puts n tickets in that are done.
func fillDone(t testing.TB, db *DB, n int) {
	t.Helper()
	update(t, db, func(tx *Tx) error {
		_, err := tx.exec(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, status, attempts, created_at, processed_at, seq)
			WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < $1)
			SELECT 'OLD-' || i, 'issue_refund', '{}', 'old:' || i, 'done', 1, 1, 2, i FROM n`, n)
		return err
	})
}

// passesBy reports whether a plan's every step avoids finished tickets, or finds them by key.
func passesBy(plan string) bool {
	for step := range strings.SplitSeq(plan, " | ") {
		named := strings.Contains(step, "PRIMARY KEY (") || strings.Contains(step, "INDEX sqlite_autoindex") || strings.Contains(step, "_id=?") ||
			strings.Contains(step, "INDEX outbox_effect_type (effect_type=? AND id<?)") || step == "SEARCH outbox" // its largest id
		waiting := strings.Contains(step, "INDEX outbox_pending") || strings.Contains(step, "INDEX outbox_processing") || strings.Contains(step, "INDEX outbox_dead") ||
			strings.Contains(step, "INDEX outbox_review") || strings.Contains(step, "INDEX outbox_aside") || strings.Contains(step, "INDEX outbox_accepted")
		if strings.Contains(step+" ", " outbox ") && !named && !waiting {
			return false
		}
	}
	return true
}

// The statements keep their plans on a new file and on one with many done tickets. After ANALYZE SQLite may choose
// among the indexes of open tickets, but still scans no done ticket.
func TestQueryPlans(t *testing.T) {
	pgtest.FileOnly(t, "SQLite's plans")
	path := migratedPath(t)
	db := open(t, path, Options{})
	check := func(file string) {
		t.Helper()
		for _, p := range plans {
			if got := plan(t, db, p.text); got != p.want {
				t.Errorf("%s, %s:\ngot  %s\nwant %s", file, p.name, got, p.want)
			}
		}
	}
	check("a new file")
	fillDone(t, db, testrun.Size(2_000, 20_000))
	put(t, db, TicketIssueRefund, 3)
	check("many done")
	mustExec(t, raw(t, path), `ANALYZE`)
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	db = open(t, path, Options{})
	for _, p := range plans {
		if got := plan(t, db, p.text); !passesBy(got) {
			t.Errorf("analyzed, %s: %s", p.name, got)
		}
	}
	if passesBy(plan(t, db, `SELECT id FROM outbox WHERE payload = '' LIMIT 1`)) {
		t.Error("a scan of the whole outbox is not seen")
	}
}

// Done tickets leave the two partial indexes that a claim reads.
func TestDoneTicketsLeaveTheClaimsIndexes(t *testing.T) {
	pgtest.FileOnly(t, "its pages")
	db := openNew(t)
	put(t, db, TicketIssueRefund, 300)
	for {
		c := claim(t, db, ClaimRequest{Limit: 90})
		if len(c.Tickets) == 0 {
			break
		}
		settleAll(t, db, c, c.Tickets...)
	}
	update(t, db, func(tx *Tx) error { // dbstat reads the pages themselves
		left, err := collect(tx, `SELECT name, sum(ncell) FROM dbstat WHERE name IN ('outbox_pending', 'outbox_processing') GROUP BY name`, nil,
			func(scan func(...any) error, n *int64) error { var name string; return scan(&name, n) })
		if err == nil && !slices.Equal(left, []int64{0, 0}) {
			t.Errorf("the indexes of what waits hold %v rows, want none", left)
		}
		return err
	})
}
