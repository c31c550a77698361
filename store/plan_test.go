package store

import (
	"slices"
	"strings"
	"testing"

	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
	"comanda/store/shop"
)

// plans are those of the statements that run at every event, claim or settlement. None scans finished tickets.
func plans() []struct{ name, text, want string } {
	return []struct{ name, text, want string }{
		{"pending types", outbox.SQLPendingTypes, "CO-ROUTINE kinds | SETUP | SEARCH outbox USING COVERING INDEX outbox_pending | RECURSIVE STEP | SCAN kinds | " +
			"CORRELATED SCALAR SUBQUERY 2 | SEARCH outbox USING COVERING INDEX outbox_pending (effect_type>?) | SCAN kinds"},
		{"new heads", sqlText("outbox.sqlNew"), "SEARCH outbox USING COVERING INDEX outbox_pending (effect_type=? AND due_at=?)"}, // in id order, without sorting
		{"delayed heads", sqlText("outbox.sqlDelayed"), "COMPOUND QUERY | LEFT-MOST SUBQUERY | CO-ROUTINE passed | SEARCH outbox USING COVERING INDEX outbox_pending (effect_type=? AND due_at>? AND due_at<?) | SCAN passed | CORRELATED SCALAR SUBQUERY 1 | SEARCH step_windows USING INTEGER PRIMARY KEY (rowid=?) | UNION ALL | CO-ROUTINE far | SEARCH outbox USING INDEX outbox_backoff (effect_type=? AND due_at>?) | SCAN far"},
		{"mark", sqlText("outbox.sqlSetClaimed"), "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 1 | SCAN json_each VIRTUAL TABLE INDEX 1:"},
		{"leases", outbox.SQLLeases, "SCAN outbox USING INDEX outbox_processing | USE TEMP B-TREE FOR GROUP BY"},
		{"in flight", sqlText("outbox.sqlInFlight"), "SCAN outbox USING INDEX outbox_processing | USE TEMP B-TREE FOR ORDER BY"},
		{"charge", sqlText("outbox.sqlCharge"), "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?)"},
		{"free", sqlText("outbox.sqlFree"), "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?)"},
		{"suspects", sqlText("outbox.sqlSuspects"), "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 1 | SCAN json_each VIRTUAL TABLE INDEX 1:"},
		{"a claim's tickets", sqlText("outbox.sqlOfClaim"), "SEARCH outbox USING COVERING INDEX outbox_processing (claim_token=?)"},
		{"park", sqlText("outbox.sqlParkCrashing"), "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?)"},
		{"done", sqlText("outbox.sqlDone"), "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 1 | SCAN json_each VIRTUAL TABLE INDEX 1:"},
		{"mark on a file", sqlText("outbox.sqlSetClaimedQuietly"), "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 1 | SCAN json_each VIRTUAL TABLE INDEX 1:"},
		{"just claimed", sqlText("outbox.sqlJustClaimed"), "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 1 | SCAN json_each VIRTUAL TABLE INDEX 1:"},
		{"done on a file", sqlText("outbox.sqlDoneOfType"), "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 1 | SCAN json_each VIRTUAL TABLE INDEX 1:"},
		{"just done", sqlText("outbox.sqlJustDone"), "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 1 | SCAN json_each VIRTUAL TABLE INDEX 1:"},
		{"refunds before a decision", sqlText("shop.sqlAmountsBack"), "COMPOUND QUERY | LEFT-MOST SUBQUERY | SEARCH movements USING INDEX movements_order (order_id=?) | UNION ALL | SEARCH movements USING INDEX movements_payment (payment=?)"},
		{"skipped versions", sqlText("shop.sqlHasSkipped"), "SEARCH deliveries USING INDEX deliveries_order (order_id=?)"},
		{"ledger", sqlText("outbox.sqlInsertLedger"), "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 1 | SCAN json_each VIRTUAL TABLE INDEX 1:"},
		{"effects", sqlText("outbox.sqlInsertEffects"), "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 1 | SCAN json_each VIRTUAL TABLE INDEX 1:"},
		{"requeue", sqlText("outbox.sqlRequeue"), "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?)"},
		{"park a ticket", sqlText("outbox.sqlPark"), "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?)"},
		{"bury", sqlText("outbox.sqlMarkDead"), "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?)"},
		{"soonest wait", sqlText("outbox.sqlSoonest"), "SEARCH outbox USING COVERING INDEX outbox_pending (effect_type=? AND due_at>? AND due_at<?)"},
		{"the newest untried", sqlText("outbox.sqlNewestUntried"), "SEARCH outbox USING INDEX outbox_pending (effect_type=? AND due_at=?)" + withPosition},
		{"the newest that has become due", sqlText("outbox.sqlNewestOfDelayed"), "SEARCH outbox USING INDEX outbox_pending (effect_type=? AND due_at>? AND due_at<?)" + withPosition},
		{"the oldest untried", sqlText("outbox.sqlOldestUntried"), "SEARCH outbox USING INDEX outbox_pending (effect_type=? AND due_at<?)" + withPosition},
		{"tried longest ago", sqlText("outbox.sqlLongestTried"), "SEARCH outbox USING INDEX outbox_failed (effect_type=? AND failed_seq>?)" + withPosition},
		{"the front of the line", sqlText("outbox.sqlFrontNew"), "SEARCH outbox USING INDEX outbox_pending (effect_type=? AND due_at=?)" + withPosition},
		{"the back of the line", sqlText("outbox.sqlBackOfLine"), "SEARCH outbox USING INDEX outbox_failed (effect_type=? AND failed_seq>?)" + withPosition},
		{"freeze", sqlText("outbox.sqlFreeze"), byOwnRow("outbox")},
		{"claim and freeze", sqlText("outbox.sqlMarkAndFreeze"), byOwnRow("outbox")},
		{"end an attempt", sqlText("outbox.sqlEndAttempts"), "SEARCH attempts USING INTEGER PRIMARY KEY (rowid=?)"},
		{"unknown sends", sqlText("outbox.sqlUnknown"), "SEARCH attempts USING INDEX attempts_unknown (ticket_id=?)"},
		{"recent requests", sqlText("outbox.sqlAttemptsBefore"), "SEARCH attempts USING INTEGER PRIMARY KEY (rowid<?)"},
		{"control key", sqlText("outbox.sqlControl"), "SEARCH a USING INDEX attempts_done (target=? AND id<?) | SEARCH o USING INTEGER PRIMARY KEY (rowid=?)"},
		{"close unknown", sqlText("outbox.sqlCloseUnknown"), "SEARCH attempts USING INDEX attempts_unknown (ticket_id=?)"},
		{"done by evidence", sqlText("outbox.sqlDoneByEvidence"), "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?)"},
		{"what follows from done lines", sqlText("shop.sqlFollowsLines"), "SCAN CONSTANT ROW | SCALAR SUBQUERY 1 | SCAN orders USING COVERING INDEX orders_compensating | SCALAR SUBQUERY 2 | SCAN returns USING COVERING INDEX returns_awaiting | SCALAR SUBQUERY 3 | SCAN stock_waits | SCALAR SUBQUERY 4 | SCAN articles USING COVERING INDEX articles_by_id"},
		{"goods that have moved", sqlText("shop.sqlGoodsMoved"), "SEARCH t USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 4 | SCAN json_each VIRTUAL TABLE INDEX 1: | SEARCH l USING PRIMARY KEY (effect_key=?) | CORRELATED SCALAR SUBQUERY 1 | SEARCH sales USING INDEX sqlite_autoindex_sales_1 (order_id=?) | CORRELATED SCALAR SUBQUERY 3 | SEARCH shop_stocks USING PRIMARY KEY (source=?) | CORRELATED SCALAR SUBQUERY 2 | SEARCH sales USING INDEX sqlite_autoindex_sales_1 (order_id=?)"},
		{"the open lines with an id", sqlText("stock.sqlOpenWithID"), "SEARCH unmatched_lines USING INDEX unmatched_lines_by_id (vendor_id=?) | USE TEMP B-TREE FOR ORDER BY"},
		{"what a line has missed", sqlText("stock.sqlMissedAfter"), "SEARCH missed_moves USING INDEX missed_moves_of (line=? AND cause_seq>?)"},
		{"a scan", sqlText("stock.sqlArticlesCoded"), "SEARCH articles USING PRIMARY KEY (sku=?) | LIST SUBQUERY 3 | COMPOUND QUERY | LEFT-MOST SUBQUERY | SEARCH article_codes USING PRIMARY KEY (code=?) | UNION ALL | SEARCH articles USING COVERING INDEX articles_by_key (sku_key=?) | SCALAR SUBQUERY 1 | SEARCH targets USING PRIMARY KEY (name=?)"},
		{"articles by name", sqlText("stock.sqlArticles"), "SEARCH articles USING PRIMARY KEY (sku=?) | LIST SUBQUERY 3 | SEARCH articles USING COVERING INDEX articles_by_name (name_fold>?) | SCALAR SUBQUERY 2 | SEARCH a USING PRIMARY KEY (sku=?) | REUSE SUBQUERY 2 | USE TEMP B-TREE FOR LAST TERM OF ORDER BY | SCALAR SUBQUERY 1 | SEARCH targets USING PRIMARY KEY (name=?) | USE TEMP B-TREE FOR ORDER BY"},
		{"low articles", sqlText("stock.sqlLowArticles"), "SEARCH articles USING INDEX articles_low ((name_fold,sku)>(?,?)) | SCALAR SUBQUERY 2 | SEARCH a USING PRIMARY KEY (sku=?) | REUSE SUBQUERY 2 | SCALAR SUBQUERY 1 | SEARCH targets USING PRIMARY KEY (name=?)"},
		{"a department's articles", sqlText("stock.sqlDepartmentsArticles"), "SEARCH articles USING PRIMARY KEY (sku=?) | LIST SUBQUERY 3 | SEARCH articles USING COVERING INDEX articles_by_department (archived=? AND department=? AND (name_fold,sku)>(?,?)) | SCALAR SUBQUERY 2 | SEARCH a USING PRIMARY KEY (sku=?) | REUSE SUBQUERY 2 | SCALAR SUBQUERY 1 | SEARCH targets USING PRIMARY KEY (name=?) | USE TEMP B-TREE FOR ORDER BY"},
		{"a repeated change of prices", sqlText("stock.sqlRepriced"), "SEARCH operator_log USING INDEX operator_log_subject (subject=?)"},
		{"old prices", sqlText("stock.sqlOtherPrice"), "SCAN jsonb_each VIRTUAL TABLE INDEX 1: | CORRELATED SCALAR SUBQUERY 1 | SEARCH a USING PRIMARY KEY (sku=?)"},
		{"new prices", sqlText("stock.sqlWritePrices"), "SCAN jsonb_each VIRTUAL TABLE INDEX 1: | SEARCH articles USING PRIMARY KEY (sku=?)"},
		{"moves since a count", sqlText("stock.sqlMovesAfter"), "SEARCH stock_moves USING INDEX stock_moves_sku (sku=? AND seq>?)"},
		{"a cart's sale", sqlText("journal.sqlEntryByID"), "SEARCH j USING INDEX sqlite_autoindex_till_journal_1 (kind=? AND act_id=?)" + entrysCustomer},
		{"the last number", sqlText("journal.sqlLastNumber"), "SEARCH s USING INTEGER PRIMARY KEY (rowid=?) | SCALAR SUBQUERY 2 | SEARCH epochs | CORRELATED SCALAR SUBQUERY 1 | SEARCH till_journal USING COVERING INDEX sqlite_autoindex_till_journal_2 (kind=? AND series=?)"},
		{"a sale's returns", sqlText("journal.sqlReturns"), "SEARCH j USING INDEX till_journal_returns (order_id=?)" + entrysCustomer + " | USE TEMP B-TREE FOR ORDER BY"},
		{"the journal by kind", sqlText("journal.sqlEntriesOfKind"), "SEARCH j USING INDEX till_journal_kind_at (kind=? AND at>? AND at<?) | SCALAR SUBQUERY 3 | SEARCH b USING INTEGER PRIMARY KEY (rowid=?) | SCALAR SUBQUERY 4 | SEARCH b USING INTEGER PRIMARY KEY (rowid=?)" + entrysCustomer},
		{"a till's last closing", sqlText("journal.sqlLastClosing"), "SEARCH j USING INDEX till_journal_closings (till=? AND currency=?)" + entrysCustomer},
		{"the corrections of entries", sqlText("journal.sqlCorrectionsAfter"), "SEARCH j USING INDEX till_journal_corrections (corrects>? AND corrects<?)" + entrysCustomer},
		{"a drawer's journal", sqlText("journal.sqlEntriesOfDrawer"), "SEARCH j USING INDEX till_journal_drawer (drawer=? AND seq<?)" + entrysCustomer},
		{"open line", sqlText("shop.sqlOpenLine"), "SEARCH outbox USING INDEX outbox_order_id (aggregate_id=?)"},
		{"event, order or set-up", sqlText("shop.sqlKnownOrSetUp"), "COMPOUND QUERY | LEFT-MOST SUBQUERY | SEARCH events USING COVERING INDEX sqlite_autoindex_events_1 (event_id=?) | UNION ALL | SEARCH orders USING COVERING INDEX sqlite_autoindex_orders_1 (order_id=?) | UNION ALL | SEARCH operator_log USING COVERING INDEX operator_log_subject (subject=?)"},
		{"event or order", sqlText("shop.sqlKnown"), "COMPOUND QUERY | LEFT-MOST SUBQUERY | SEARCH events USING COVERING INDEX sqlite_autoindex_events_1 (event_id=?) | UNION ALL | SEARCH orders USING COVERING INDEX sqlite_autoindex_orders_1 (order_id=?)"},
		{"event", sqlText("shop.sqlEvent"), "SEARCH events USING INDEX sqlite_autoindex_events_1 (event_id=?)"},
		{"order", shop.SQLOrder, "SEARCH orders USING INDEX sqlite_autoindex_orders_1 (order_id=?) | CORRELATED SCALAR SUBQUERY 1 | SEARCH m USING INDEX movements_order (order_id=?)"},
		{"terms", sqlText("shop.sqlTerms"), "COMPOUND QUERY | LEFT-MOST SUBQUERY | CO-ROUTINE k | SCAN CONSTANT ROW | SCAN k | SEARCH c USING PRIMARY KEY (customer_id=?) LEFT-JOIN | SEARCH l USING PRIMARY KEY (customer_id=? AND currency=?) LEFT-JOIN | SCALAR SUBQUERY 1 | SEARCH b USING INTEGER PRIMARY KEY (rowid=?) | SCALAR SUBQUERY 2 | SEARCH targets USING PRIMARY KEY (name=?) | " +
			"UNION ALL | SEARCH c USING INDEX customers_by_name (name_fold=?) | SEARCH l USING PRIMARY KEY (customer_id=? AND currency=?) LEFT-JOIN | SCALAR SUBQUERY 5 | SEARCH b USING INTEGER PRIMARY KEY (rowid=?) | SCALAR SUBQUERY 6 | SEARCH targets USING PRIMARY KEY (name=?)"},
		{"namesakes", sqlText("shop.sqlCustomersCalled"), "MERGE (UNION) | LEFT | SEARCH c USING INDEX customers_by_id (id_fold=?) | SCALAR SUBQUERY 1 | SEARCH b USING INTEGER PRIMARY KEY (rowid=?) | USE TEMP B-TREE FOR LAST 3 TERMS OF ORDER BY | " +
			"RIGHT | SEARCH c USING INDEX customers_by_name (name_fold=?) | SCALAR SUBQUERY 3 | SEARCH b USING INTEGER PRIMARY KEY (rowid=?) | USE TEMP B-TREE FOR LAST 3 TERMS OF ORDER BY"},
		{"share", sqlText("shop.sqlOrderEntries"), "SEARCH credit_entries USING INDEX credit_entries_order (order_id=?)"},
		{"history", sqlText("shop.sqlEntries"), "SEARCH credit_entries USING INDEX credit_entries_customer (customer_id=? AND seq<?)"},
		{"credit", sqlText("shop.sqlCreditLimit"), "SEARCH credit_limits USING PRIMARY KEY (customer_id=? AND currency=?)"},
		{"an order's class", sqlText("shop.sqlClass"), "SEARCH classes USING PRIMARY KEY (order_id=?)"},
		{"without a class", sqlText("shop.sqlUnclassified"), "SEARCH o USING INTEGER PRIMARY KEY (rowid>?) | SEARCH c USING PRIMARY KEY (order_id=?) LEFT-JOIN"},
		{"ticket", sqlText("outbox.sqlTicket"), "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?)" + ticketsTurn},
		{"attempts", sqlText("outbox.sqlAttempts"), "SEARCH attempts USING INDEX attempts_ticket_id (ticket_id=?)"},
		{"order's tickets", outbox.SQLOrderTickets, "SEARCH outbox USING INDEX outbox_order_id (aggregate_id=?)" + ticketsTurn},
		{"duplicates", sqlText("views.sqlDuplicateEffects"), "SCAN d | CORRELATED SCALAR SUBQUERY 2 | CO-ROUTINE two | SEARCH external_effects_log USING COVERING INDEX external_effects_log_key (effect_key=?) | SCAN two"},
		{"oldest pending", sqlText("views.sqlOldestPending"), "COMPOUND QUERY | LEFT-MOST SUBQUERY | SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 2 | SCAN outbox USING COVERING INDEX outbox_pending | LIST SUBQUERY 1 | SCAN outbox USING INDEX outbox_accepted | CREATE BLOOM FILTER | UNION ALL | SCAN outbox USING INDEX outbox_pending | LIST SUBQUERY 4 | SCAN outbox USING INDEX outbox_backoff | CREATE BLOOM FILTER | LIST SUBQUERY 5 | SCAN outbox USING INDEX outbox_accepted | CREATE BLOOM FILTER"},
		{"pending at the target", outbox.SQLAtTarget, "SCAN outbox USING INDEX outbox_accepted"},
		{"depth at the target", outbox.SQLDepthAtTarget, "SCAN outbox USING INDEX outbox_accepted"},
		{"tickets", outbox.TicketLists[""].All, "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 2 | SEARCH outbox USING INTEGER PRIMARY KEY (rowid<?)" + ticketsTurn},
		{"tickets of a type", outbox.TicketLists[""].OfType,
			"SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 2 | SEARCH outbox USING COVERING INDEX outbox_effect_type (effect_type=? AND id<?)" + ticketsTurn},
		{"done tickets", outbox.TicketLists["done"].All, "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 2 | SEARCH outbox USING INTEGER PRIMARY KEY (rowid<?)" + ticketsTurn},
		{"done tickets of a type", outbox.TicketLists["done"].OfType,
			"SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 2 | SEARCH outbox USING INDEX outbox_effect_type (effect_type=? AND id<?)" + ticketsTurn},
		{"dead tickets", outbox.TicketLists["dead"].All, "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 2 | SEARCH outbox USING COVERING INDEX outbox_dead (id<?)" + ticketsTurn},
		{"dead tickets of a type", outbox.TicketLists["dead"].OfType,
			"SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 2 | SEARCH outbox USING COVERING INDEX outbox_aside (status=? AND effect_type=? AND id<?)" + ticketsTurn},
		{"pending tickets", outbox.TicketLists["pending"].All, "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 2 | SCAN outbox USING COVERING INDEX outbox_pending | USE TEMP B-TREE FOR ORDER BY" + ticketsTurn},
		{"pending tickets of a type", outbox.TicketLists["pending"].OfType, "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 2 | SEARCH outbox USING COVERING INDEX outbox_pending (effect_type=?) | USE TEMP B-TREE FOR ORDER BY" + ticketsTurn},
		{"claimed tickets", outbox.TicketLists["processing"].All, "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 2 | SCAN outbox USING COVERING INDEX outbox_processing | USE TEMP B-TREE FOR ORDER BY" + ticketsTurn},
		{"claimed tickets of a type", outbox.TicketLists["processing"].OfType, "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 2 | SCAN outbox USING INDEX outbox_processing | USE TEMP B-TREE FOR ORDER BY" + ticketsTurn},
		{"an order's tickets in a state", sqlText("outbox.sqlTicketsOrder"), "SEARCH outbox USING INDEX outbox_order_id (aggregate_id=? AND rowid<?)" + ticketsTurn},
		{"a ticket by its key", sqlText("outbox.sqlTicketsKey"), "SEARCH outbox USING INDEX sqlite_autoindex_outbox_1 (idempotency_key=?)" + ticketsTurn},
		{"counts of what is open", sqlText("views.sqlCountsOpen"), "COMPOUND QUERY | LEFT-MOST SUBQUERY | SCAN outbox USING COVERING INDEX outbox_pending | UNION ALL | SCAN outbox USING COVERING INDEX outbox_processing"},
		{"counts of what rests", sqlText("views.sqlCountsRest"), "SCAN ticket_counts | USE TEMP B-TREE FOR GROUP BY"},
		{"a type's counts of what is open", sqlText("views.sqlTypeOpen"), "COMPOUND QUERY | LEFT-MOST SUBQUERY | SEARCH outbox USING COVERING INDEX outbox_pending (effect_type=?) | UNION ALL | SCAN outbox USING INDEX outbox_processing"},
		{"a type's counts of what rests", sqlText("views.sqlTypeRest"), "SEARCH ticket_counts USING PRIMARY KEY (effect_type=?)"},
		{"an order's counts", sqlText("views.sqlOrderCounts"), "SEARCH outbox USING INDEX outbox_order_id (aggregate_id=?) | USE TEMP B-TREE FOR GROUP BY"},
		{"stuck tickets", sqlText("views.sqlStuckTickets"), "SEARCH outbox USING INDEX outbox_aside (status=? AND effect_type=?) | CORRELATED SCALAR SUBQUERY 6 | SEARCH run_steps USING INDEX sqlite_autoindex_run_steps_1 (ticket_id=?) | CORRELATED SCALAR SUBQUERY 5 | SEARCH runs USING INTEGER PRIMARY KEY (rowid=?) | SEARCH o USING INDEX sqlite_autoindex_orders_1 (order_id=?) LEFT-JOIN | CORRELATED SCALAR SUBQUERY 1 | SEARCH attempts USING INDEX attempts_unknown (ticket_id=?) | CORRELATED SCALAR SUBQUERY 2 | SEARCH ledger USING PRIMARY KEY (effect_key=?) | CORRELATED SCALAR SUBQUERY 3 | SEARCH questions USING PRIMARY KEY (order_id=?) | CORRELATED SCALAR SUBQUERY 4 | SEARCH movements USING INDEX movements_order (order_id=?)"},
		{"queued tickets", sqlText("views.sqlQueuedTickets"), "SEARCH outbox USING INDEX outbox_pending (effect_type=? AND due_at<?) | SEARCH o USING INDEX sqlite_autoindex_orders_1 (order_id=?) LEFT-JOIN"},
		{"tickets that are held back", sqlText("views.sqlHeldBackTickets"), "SEARCH outbox USING INDEX outbox_pending (effect_type=? AND due_at=?) | SEARCH o USING INDEX sqlite_autoindex_orders_1 (order_id=?) LEFT-JOIN"},
		{"tickets in a backoff", sqlText("views.sqlBackoffTickets"), "SEARCH outbox USING INDEX outbox_backoff (effect_type=? AND due_at>?) | SEARCH o USING INDEX sqlite_autoindex_orders_1 (order_id=?) LEFT-JOIN"},
		{"carried tickets", sqlText("views.sqlCarriedTickets"), "SCAN outbox USING INDEX outbox_processing | SEARCH o USING INDEX sqlite_autoindex_orders_1 (order_id=?) LEFT-JOIN"},
		{"stuck tickets", sqlText("views.sqlCountStuck"), "CO-ROUTINE stuck | COMPOUND QUERY | LEFT-MOST SUBQUERY | SCAN outbox USING INDEX outbox_dead | CORRELATED SCALAR SUBQUERY 3 | SEARCH run_steps USING INDEX sqlite_autoindex_run_steps_1 (ticket_id=?) | CORRELATED SCALAR SUBQUERY 2 | SEARCH runs USING INTEGER PRIMARY KEY (rowid=?) | UNION ALL | SCAN outbox USING INDEX outbox_review | USE TEMP B-TREE FOR count(DISTINCT) | SCAN stuck | CORRELATED SCALAR SUBQUERY 1 | SEARCH questions USING PRIMARY KEY (order_id=?)"},
		{"settle differences", sqlText("shop.sqlSettleDifferences"), "SEARCH events USING INDEX events_order_id (order_id=?)"},
		{"moved on", sqlText("shop.sqlMovedOn"), "COMPOUND QUERY | LEFT-MOST SUBQUERY | SEARCH deliveries USING INDEX deliveries_order (order_id=?) | UNION ALL | SEARCH deliveries USING INDEX deliveries_payment (payment_id=?) | SCALAR SUBQUERY 2 | SEARCH sales USING INDEX sqlite_autoindex_sales_1 (order_id=?) | UNION ALL | SEARCH pruned_orders USING PRIMARY KEY (order_id=?)"},
		{"aggregate moved on", sqlText("operator.sqlMovedOn"), "COMPOUND QUERY | LEFT-MOST SUBQUERY | SEARCH outbox USING INDEX outbox_order_id (aggregate_id=?) | UNION ALL | SEARCH operator_log USING INDEX operator_log_subject (subject=?) | UNION ALL | SCAN epochs"},
		{"waiting deliveries", sqlText("shop.sqlWaitingDeliveries"), "SEARCH deliveries USING INDEX deliveries_of (source=? AND state=? AND id>?) | SEARCH b USING INTEGER PRIMARY KEY (rowid=?) LEFT-JOIN | SEARCH a USING INTEGER PRIMARY KEY (rowid=?) LEFT-JOIN"},
		{"settle a delivery", sqlText("shop.sqlSettleDelivery"), "SEARCH deliveries USING INTEGER PRIMARY KEY (rowid=?)"},
		{"settle an order's deliveries", sqlText("shop.sqlSettleHeld"), "SEARCH deliveries USING INDEX deliveries_order (order_id=?)"},
		{"an order's deliveries", sqlText("shop.sqlOrderDeliveries"), "SEARCH deliveries USING INDEX deliveries_order (order_id=?)"},
		{"deliveries of a source in a state", sqlText("shop.sqlDeliveriesOf"), "SEARCH deliveries USING INDEX deliveries_of (source=? AND state=? AND id<?)"},
		{"deliveries that were set aside", sqlText("shop.sqlDeliveriesAside"), "SEARCH deliveries USING INDEX deliveries_aside (id<?)"},
		{"deliveries by state", sqlText("shop.sqlDeliveryCounts"), "MATERIALIZE counts | COMPOUND QUERY | LEFT-MOST SUBQUERY | SEARCH delivery_counts USING PRIMARY KEY (source>?) | UNION ALL | " +
			"CO-ROUTINE senders | SETUP | SEARCH deliveries USING COVERING INDEX deliveries_once | RECURSIVE STEP | SCAN senders | CORRELATED SCALAR SUBQUERY 2 | SEARCH deliveries USING COVERING INDEX deliveries_once (source>?) | " +
			"SCAN senders | CORRELATED SCALAR SUBQUERY 5 | SEARCH deliveries USING COVERING INDEX deliveries_of (source=? AND state=?) | " +
			"SCAN c | CORRELATED SCALAR SUBQUERY 7 | SEARCH d USING COVERING INDEX deliveries_of (source=? AND state=?) | USE TEMP B-TREE FOR ORDER BY"},
		{"sources with something that waits", sqlText("shop.sqlWaitingSources"), "CO-ROUTINE senders | SETUP | SEARCH deliveries USING COVERING INDEX deliveries_once | RECURSIVE STEP | SCAN senders | CORRELATED SCALAR SUBQUERY 2 | SEARCH deliveries USING COVERING INDEX deliveries_once (source>?) | SCAN senders | SEARCH deliveries USING COVERING INDEX deliveries_of (source=? AND state=?) | USE TEMP B-TREE FOR GROUP BY"},
		{"set aside", sqlText("shop.sqlAsideCount"), "SCAN deliveries USING COVERING INDEX deliveries_aside"},
		{"bodies to forget", sqlText("retain.sqlOldBodies"), "SEARCH deliveries USING INDEX deliveries_bodies (source=? AND settled_at>? AND settled_at<?)"},
		{"sale", sqlText("shop.sqlSale"), "SEARCH sales USING INDEX sqlite_autoindex_sales_1 (order_id=?) | CORRELATED SCALAR SUBQUERY 1 | SEARCH d USING COVERING INDEX deliveries_order (order_id=?) | SEARCH n USING INTEGER PRIMARY KEY (rowid=?)"},
		{"orders with a number", sqlText("shop.sqlOrdersNumbered"), "SEARCH sales USING INDEX sales_numbers (number_fold=?) | USE TEMP B-TREE FOR ORDER BY"},
		{"sales with a payment", sqlText("shop.sqlSalesPaidBy"), "SEARCH sales USING INDEX sales_payments (payment_id=?) | LIST SUBQUERY 4 | MERGE (UNION) | LEFT | SCAN CONSTANT ROW | RIGHT | SEARCH names USING COVERING INDEX names_thing (thing=?) | SCALAR SUBQUERY 3 | SEARCH names USING PRIMARY KEY (name=?) | CORRELATED SCALAR SUBQUERY 1 | SEARCH d USING COVERING INDEX deliveries_order (order_id=?) | SEARCH n USING INTEGER PRIMARY KEY (rowid=?) | USE TEMP B-TREE FOR ORDER BY"},
		{"why orders wait for a person", sqlText("shop.sqlHeldCauses"), "SCAN sales USING COVERING INDEX sales_causes"},
		{"orders that wait for one cause", sqlText("shop.sqlHeldFor"), "SEARCH sales USING INDEX sales_causes (cause=? AND seq<?) | CORRELATED SCALAR SUBQUERY 1 | SEARCH d USING COVERING INDEX deliveries_order (order_id=?) | SEARCH n USING INTEGER PRIMARY KEY (rowid=?)"},
		{"orders that need attention", sqlText("shop.sqlHeldSales"), "SEARCH sales USING INDEX sales_held (seq<?) | CORRELATED SCALAR SUBQUERY 1 | SEARCH d USING COVERING INDEX deliveries_order (order_id=?) | SEARCH n USING INTEGER PRIMARY KEY (rowid=?)"},
		{"notices", sqlText("shop.sqlNotices"), "SEARCH sales USING INDEX sales_notices (seq<?) | CORRELATED SCALAR SUBQUERY 2 | SEARCH questions USING PRIMARY KEY (order_id=?) | CORRELATED SCALAR SUBQUERY 1 | SEARCH d USING COVERING INDEX deliveries_order (order_id=?) | SEARCH n USING INTEGER PRIMARY KEY (rowid=?)"},
		{"found by pull", sqlText("shop.sqlFoundByPull"), "SEARCH sales USING INDEX sales_pulled (source=?) | CORRELATED SCALAR SUBQUERY 1 | SEARCH d USING INDEX deliveries_order (order_id=?)"},
		{"unpaid sales by their age", sqlText("shop.sqlUnpaidSales"), "SEARCH sales USING INDEX sales_unpaid (source=? AND paid_at>? AND paid_at<?)"},
		{"tickets that have not begun", sqlText("outbox.sqlStopTicket"), "SEARCH outbox USING INTEGER PRIMARY KEY (rowid=?) | CORRELATED SCALAR SUBQUERY 1 | SEARCH attempts USING INDEX attempts_unknown (ticket_id=?) | CORRELATED SCALAR SUBQUERY 2 | SEARCH ledger USING PRIMARY KEY (effect_key=?)"},
		{"tickets to withdraw", sqlText("outbox.sqlWithdraw"), "SEARCH outbox USING INDEX outbox_order_id (aggregate_id=?) | CORRELATED SCALAR SUBQUERY 1 | SEARCH attempts USING INDEX attempts_unknown (ticket_id=?) | CORRELATED SCALAR SUBQUERY 2 | SEARCH ledger USING PRIMARY KEY (effect_key=?)"},
		{"tickets of a stopped decision", sqlText("outbox.sqlStopAnnounced"), "SEARCH outbox USING INDEX outbox_order_id (aggregate_id=?) | CORRELATED SCALAR SUBQUERY 1 | SEARCH attempts USING INDEX attempts_unknown (ticket_id=?) | CORRELATED SCALAR SUBQUERY 2 | SEARCH ledger USING PRIMARY KEY (effect_key=?)"},
		{"refused", sqlText("shop.sqlRefusedPage"), "SEARCH refused_bodies USING INTEGER PRIMARY KEY (rowid=?) | LIST SUBQUERY 7 | SCAN r" +
			" | CORRELATED SCALAR SUBQUERY 1 | SEARCH d USING COVERING INDEX deliveries_once (source=? AND digest=?)" +
			" | CORRELATED SCALAR SUBQUERY 2 | SEARCH d USING INDEX deliveries_order (order_id=?)" +
			" | CORRELATED SCALAR SUBQUERY 5 | COMPOUND QUERY | LEFT-MOST SUBQUERY | SEARCH orders USING INDEX sqlite_autoindex_orders_1 (order_id=?)" +
			" | UNION ALL | SEARCH events USING INDEX events_order_id (order_id=?)" +
			" | CORRELATED SCALAR SUBQUERY 6 | SEARCH e USING COVERING INDEX sqlite_autoindex_events_1 (event_id=?) | USE TEMP B-TREE FOR GROUP BY"},
		{"differing", sqlText("shop.sqlDifferingPage"), "SEARCH events USING INDEX events_differing (seq<?)"},
		{"differing events", shop.SQLDifferingCount, "SCAN events USING INDEX events_differing"},
		{"operator log", sqlText("outbox.sqlActsPage"), "SEARCH operator_log USING INTEGER PRIMARY KEY (rowid<?) | CORRELATED SCALAR SUBQUERY 1 | SEARCH targets USING PRIMARY KEY (name=?)"},
		{"a ticket by its key", sqlText("views.sqlKeyTicket"), "SEARCH outbox USING COVERING INDEX sqlite_autoindex_outbox_1 (idempotency_key=?)"},
		{"an order by a key", sqlText("views.sqlKeyOrder"), "COMPOUND QUERY | LEFT-MOST SUBQUERY | SEARCH ledger USING PRIMARY KEY (effect_key=?) | UNION ALL | SEARCH external_effects_log USING INDEX external_effects_log_key (effect_key=?)"},
		{"done of a type", sqlText("outbox.sqlDoneOf"), "SCAN ticket_counts"},
		{"depth of what waits", sqlText("views.sqlDepthPending"), "SCAN outbox USING COVERING INDEX outbox_pending | LIST SUBQUERY 1 | SCAN outbox USING INDEX outbox_backoff | CREATE BLOOM FILTER"},
		{"depth of what is carried out", sqlText("views.sqlDepthProcessing"), "SCAN outbox USING INDEX outbox_processing | USE TEMP B-TREE FOR GROUP BY"},
	}
}

// fillDone puts n tickets in that are done.
func fillDone(t testing.TB, db *DB, n int) {
	t.Helper()
	update(t, db, func(tx *outbox.Tx) error {
		_, err := execIn(tx, outboxtest.SQLFillDone, n)
		return err
	})
}

// passesBy reports whether a plan's every step avoids finished tickets, or finds them by key.
func passesBy(plan string) bool {
	for step := range strings.SplitSeq(plan, " | ") {
		named := strings.Contains(step, "PRIMARY KEY (") || strings.Contains(step, "INDEX sqlite_autoindex") || strings.Contains(step, "_id=?") ||
			strings.Contains(step, "INDEX outbox_effect_type (effect_type=? AND id<?)") || step == "SEARCH outbox" // its largest id
		waiting := strings.Contains(step, "INDEX outbox_pending") || strings.Contains(step, "INDEX outbox_processing") || strings.Contains(step, "INDEX outbox_dead") ||
			strings.Contains(step, "INDEX outbox_review") || strings.Contains(step, "INDEX outbox_aside") || strings.Contains(step, "INDEX outbox_accepted") ||
			strings.Contains(step, "INDEX outbox_backoff") || strings.Contains(step, "INDEX outbox_failed")
		if strings.Contains(step+" ", " outbox ") && !named && !waiting {
			return false
		}
	}
	return true
}

// byOwnRow is the plan of an UPDATE with db.OfOwnRow.
func byOwnRow(table string) string {
	return "SCAN jsonb_each VIRTUAL TABLE INDEX 1: | SEARCH " + table + " USING INTEGER PRIMARY KEY (rowid=?) | CORRELATED SCALAR SUBQUERY 1 | SCAN CONSTANT ROW"
}

// ticketsTurn is how a ticket finds the one that it waits for.
const ticketsTurn = " | CORRELATED SCALAR SUBQUERY 1 | SEARCH turns USING PRIMARY KEY (ticket_id=?)"

// entrysCustomer is how an entry of the till finds its customer.
const entrysCustomer = " | CORRELATED SCALAR SUBQUERY 1 | SEARCH credit_entries USING INDEX sqlite_autoindex_credit_entries_1 (entry_key=?)" +
	" | CORRELATED SCALAR SUBQUERY 2 | SEARCH orders USING INDEX sqlite_autoindex_orders_1 (order_id=?)"

// The statements keep their plans on a new file and on one with many done tickets. After ANALYZE SQLite may choose
// among the indexes of open tickets, but still scans no done ticket.
func TestQueryPlans(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	pgtest.FileOnly(t, "SQLite's plans")
	path := migratedPath(t)
	database := open(t, path, db.Options{})
	check := func(file string) {
		t.Helper()
		for _, p := range plans() {
			if got := plan(t, database, p.text); got != p.want {
				t.Errorf("%s, %s:\ngot  %s\nwant %s", file, p.name, got, p.want)
			}
		}
	}
	check("a new file")
	fillDone(t, database, testrun.Size(2_000, 20_000))
	put(t, database, outbox.TicketIssueRefund, 3)
	check("many done")
	mustExec(t, raw(t, path), `ANALYZE`)
	if err := database.Close(); err != nil {
		t.Fatal(err)
	}
	database = open(t, path, db.Options{})
	for _, p := range plans() {
		if got := plan(t, database, p.text); !passesBy(got) {
			t.Errorf("analyzed, %s: %s", p.name, got)
		}
	}
	if passesBy(plan(t, database, `SELECT id FROM outbox WHERE payload = '' LIMIT 1`)) {
		t.Error("a scan of the whole outbox is not seen")
	}
}

// Done tickets leave the two partial indexes that a claim reads.
func TestDoneTicketsLeaveTheClaimsIndexes(t *testing.T) {
	testrun.Slow(t, "many rows")
	pgtest.FileOnly(t, "its pages")
	database := openNew(t)
	put(t, database, outbox.TicketIssueRefund, 300)
	for {
		c := claim(t, database, outbox.ClaimRequest{Limit: 90})
		if len(c.Tickets) == 0 {
			break
		}
		settleAll(t, database, c, c.Tickets...)
	}
	update(t, database, func(tx *outbox.Tx) error { // dbstat reads the pages themselves
		left, err := db.Collect(outbox.SQL(tx), `SELECT name, sum(ncell) FROM dbstat WHERE name IN ('outbox_pending', 'outbox_processing') GROUP BY name`, nil,
			func(scan func(...any) error, n *int64) error { var name string; return scan(&name, n) })
		if err == nil && !slices.Equal(left, []int64{0, 0}) {
			t.Errorf("the indexes of what waits hold %v rows, want none", left)
		}
		return err
	})
}

// withPosition ends the plan of a statement that reads each ticket's position in the queue.
const withPosition = " | CORRELATED SCALAR SUBQUERY 1 | SEARCH step_windows USING INTEGER PRIMARY KEY (rowid=?)"
