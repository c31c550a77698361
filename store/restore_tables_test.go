package store

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"comanda/store/lab/pgtest"
)

// What a restore does with the rows that a table has got since the backup.
const (
	compared    = "compared"     // with the replaced file, and each difference is listed or held
	carriedOver = "carried over" // from the replaced file
	derived     = "derived"      // from the other tables, or from the settings at the next start
	lost        = "knowingly lost"
)

var tablesAtRestore = []struct{ fate, tables, why string }{
	{compared, `outbox ledger attempts retired_keys pruned_keys runs run_steps run_signals`, "tickets and runs, by their keys; of signals, those of operators"},
	{compared, `orders sales returns movements remarks credit_entries credit_limits`, "decisions and money"},
	{compared, `operator_log till_journal`, "each act of a person is listed"},

	{carriedOver, `accounts tokens boxes sessions`, "who may enter; a session only ends"},
	{carriedOver, `relay_state targets`, "an operator's pauses; the rest of a target follows from the settings and its responses"},
	{carriedOver, `comanda_differences`, "those that are open"},

	{derived, `sequence schema_steps ticket_counts ticket_replaced effects_doubled delivery_counts run_counts questions credit_balances
		index_cursor index_terms index_totals index_refunds index_open customer_trigrams sales_cursor sales_sums sales_due sales_of_orders
		till_exceptions till_totals drawers article_codes box_totals book_cursor forward_due`, "counts, sums and indexes"},
	{derived, `lines turns step_windows run_timers private_letters private_payloads stock_waits rechecks`, "they follow their tickets and runs"},
	{derived, `ordered_types rules periodic workflows workflow_definitions effect_retention shop_stocks shop_books`, "a start stores the settings"},

	{lost, `customers credit_book letterhead till_settings till_printers retention statement_layouts comanda_app_db articles article_ids
		former_articles unmatched_lines`, "the operator log lists the acts on them"},
	{lost, `events event_copies deliveries delivery_bodies delivery_answers delivery_names refused_bodies sources classes handovers
		handover_details names vendor_dates refund_news`, "their senders repeat them, and the operator log lists the acts on them"},
	{lost, `stock_moves stock_differences missed_moves article_costs cost_corrections`,
		"the steps after a restore have the shelves counted"},
	{lost, `till_series`, "each epoch draws its own"},
	{lost, `forwarding box_orders`, "a box and its centre find out which of them is behind"},
	{lost, `limited_refunds`, "a refund limit does not count the refunds since the backup"},
	{lost, `shop`, "a file with another name in its keys is another shop's, and is not compared"},
	{lost, `pruned_orders pruned_tickets forgettings`, "pruning is repeated, and what was erased is erased again"},
	{lost, `approvals login_debts relays processes deployments clock home epochs losses unclean_stops garbled_lists record_reads read_troubles alerts`,
		"the state of the replaced file's own processes"},
	{lost, `external_effects_log task_runs nights activity samples trends trend_states`, "simulated effects and statistics"},
}

func TestEveryTableDeclaresWhatARestoreDoesWithIt(t *testing.T) {
	pgtest.FileOnly(t, "nothing is compared on a server")
	var names string
	const sqlTables = `SELECT group_concat(name, ' ') FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'sqlite%'`
	noError(t, raw(t, openNew(t).Path()).QueryRow(sqlTables).Scan(&names))
	undeclared := strings.Fields(names)
	statements := strings.Join(readSource().ofPackage("restore").texts(statement), "\n")

	for _, d := range tablesAtRestore {
		for _, table := range strings.Fields(d.tables) {
			i := slices.Index(undeclared, table)
			if i < 0 {
				t.Errorf("%s is declared twice, or is no table", table)
				continue
			}
			undeclared = slices.Delete(undeclared, i, i+1)
			mustBeRead := d.fate == compared || d.fate == carriedOver
			if mustBeRead && !regexp.MustCompile(`(FROM|JOIN) `+table+`\b`).MatchString(statements) {
				t.Errorf("%s is declared as %s (%s), but package restore never reads it", table, d.fate, d.why)
			}
		}
	}
	for _, table := range undeclared {
		t.Errorf("a restore loses the newer rows of %s unnoticed: compare them, carry them over, or declare why not in tablesAtRestore", table)
	}
}

func (s source) ofPackage(name string) source {
	part := source{consts: s.consts}
	for _, f := range s.files {
		if f.Name.Name == name {
			part.files = append(part.files, f)
		}
	}
	return part
}
