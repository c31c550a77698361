package repair

import (
	"slices"
	"strings"
)

// derivedTables follow from others, and are made anew by recount.
var derivedTables = strings.Fields(`sequence sqlite_sequence ticket_counts ticket_replaced effects_doubled delivery_counts run_counts questions
	index_cursor index_terms index_totals index_refunds index_open customer_trigrams sales_cursor sales_sums sales_due sales_of_orders
	till_exceptions till_totals drawers credit_balances article_codes`)

// topics sorts the other tables by their contents. Those under money can tell that a refund was made, or is not owed.
var topics = []struct{ name, money, other string }{
	{"orders", `events orders sales deliveries delivery_bodies pruned_orders`,
		`event_copies classes refused_bodies delivery_answers delivery_names handovers handover_details forwarding forward_due box_orders box_totals`},
	{"refunds", `ledger outbox attempts retired_keys returns movements remarks names vendor_dates book_cursor refund_news limited_refunds pruned_tickets
		comanda_differences`,
		`garbled_lists record_reads rechecks private_letters lines turns`},
	{"till", `till_journal`, `till_series`},
	{"stock", ``, `articles article_ids former_articles stock_moves article_costs cost_corrections stock_differences unmatched_lines missed_moves stock_waits`},
	{"customers", `credit_entries`, `customers credit_limits credit_book forgettings`},
	{"access", ``, `accounts sessions tokens approvals login_debts boxes`},
	{"settings", `shop`, `schema_steps targets relay_state ordered_types sources shop_stocks shop_books rules statement_layouts till_settings till_printers
		letterhead retention effect_retention home comanda_app_db`},
	{"history", `epochs losses`, `operator_log index_totals external_effects_log task_runs relays clock processes deployments unclean_stops alerts read_troubles activity nights samples trends trend_states`},
	{"workflows", ``, `workflow_definitions workflows runs run_steps step_windows run_signals run_timers private_payloads periodic pruned_keys`},
}

// topicOf takes a table of comanda's that is not listed for one about money, which is the safe side.
func topicOf(table string, isOwn bool) (topic string, isMoney bool) {
	if !isOwn {
		return "application", false
	}
	for _, t := range topics {
		if slices.Contains(strings.Fields(t.money), table) {
			return t.name, true
		}
		if slices.Contains(strings.Fields(t.other), table) {
			return t.name, false
		}
	}
	return "history", true
}
