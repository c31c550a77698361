//go:build integration

package released

import (
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/schema"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/upgrade"
)

// corrections are the sums that the released program had wrong, with their right values and a word of the cause.
var corrections = map[string]struct {
	cause string
	sums  fields
}{
	"paid-then-outside":        {"not counted", fields{"at_shop": "200.00", "total": "200.00", "left": "800.00"}},
	"shopify/voided":           {"released", fields{"left": "0.00", "in_doubt": "0.00"}},
	"stripe/outside-failed":    {"has failed", fields{"at_shop": "0.00", "total": "0.00", "left": "1000.00"}},
	"stripe/part-and-outside":  {"told apart", fields{"in_doubt": "0.00"}},
	"stripe/part-at-dashboard": {"paid by hand", fields{"at_shop": "0.00", "total": "300.00", "left": "700.00"}},
	"woo/by-hand-echo":         {"paid by hand", fields{"in_doubt": "0.00"}},
	"woo/echo-and-more":        {"told apart", fields{"in_doubt": "0.00"}},
	"woo/lowered":              {"lower total", fields{"at_shop": "0.00", "total": "0.00", "left": "1000.00"}},
}

// corrected gives the released program's answers the right sums. The mug of a part whose money was discarded stays back, and
// a part that was paid at the dashboard has the gateway's id. The one part that the shop's refund had stopped, and that no person
// has decided on, is now a question.
func (a oldAnswers) corrected() oldAnswers {
	for order, c := range corrections {
		maps.Copy(a.Refunds[order], c.sums)
	}
	for _, order := range []string{"part-discarded", "part-failed-given-up"} {
		maps.Copy(a.Refunds[order]["line_items"].([]any)[0].(fields), fields{"given_back": 1.0, "left": 4.0})
	}
	a.Refunds["stripe/part-at-dashboard"]["parts"].([]any)[0].(fields)["receipt"] = a.Vendors.refundsOf("pi_part-at-dashboard")[0]["id"]
	a.Notices = append(a.Notices, "stripe/part-stopped")
	slices.Sort(a.Notices)
	return a
}

// upgrade --check changes nothing. It names exactly the orders whose sums change, and the debts that were never booked.
func (s *oldShop) checkUpgrade(was oldAnswers) {
	s.t.Helper()
	var u store.Upgrade
	if err := json.Unmarshal([]byte(s.run("upgrade", "--check", "--json")), &u); err != nil {
		s.t.Fatal(err)
	}
	listed := map[string]bool{}
	for _, c := range u.Changed {
		listed[c.OrderID] = true
		right := maps.Clone(was.Refunds[c.OrderID])
		maps.Copy(right, corrections[c.OrderID].sums)
		sums := func(f fields) upgrade.OrderSums {
			return upgrade.OrderSums{Total: f["total"].(string), Left: f["left"].(string), InDoubt: f["in_doubt"].(string)}
		}
		if c.Before != sums(was.Refunds[c.OrderID]) || c.After != sums(right) || !strings.Contains(c.Cause, corrections[c.OrderID].cause) {
			s.t.Errorf("the check says %+v; the sums were %+v, and %+v are right", c, sums(was.Refunds[c.OrderID]), sums(right))
		}
	}
	for order := range corrections {
		if !listed[order] {
			s.t.Errorf("the check does not list %s", order)
		}
	}
	if got, want := fmt.Sprint(u.Unbooked), "[{unbooked RICH 1000.00 MXN} {unbooked-part RICH 700.00 MXN}]"; got != want {
		s.t.Errorf("never booked are %s, want %s", got, want)
	}
	text := s.run("upgrade", "--check")
	for _, want := range []string{"woo/lowered (MXN): given back 0.00, was 600.00; left 1000.00, was 400.00: its total", "unbooked-part: 700.00 MXN of RICH"} {
		if !strings.Contains(text, want) {
			s.t.Errorf("the check does not say %q:\n%s", want, text)
		}
	}
}

// News brings the tickets of pruned refunds back.
var revived = regexp.MustCompile(`(?m)^(refund:pruned-taken-back|part_refund:pruned-part:R-1) \| done$\n?`)

// goOn has every vendor tell everything again, now with the ids of its refunds, and then lets the waiting refunds go.
func (s *oldShop) goOn(was oldAnswers) {
	s.t.Helper()
	for _, order := range slices.Sorted(maps.Keys(s.vendors.Orders)) {
		s.web(order, nil)
	}
	for _, order := range slices.Sorted(maps.Keys(was.Refunds)) {
		s.news(order)
	}
	is := s.standing(was.Day)
	for order, before := range was.Refunds {
		delete(before, "parts")
		s.noChanges("after the next webhook, "+order, changes("", before, is.Refunds[order]))
	}
	for customer, history := range was.History {
		s.noChanges("after the next webhooks, the history of "+customer, changedLines(history, s.run("credit", "history", customer)))
	}
	s.noChanges("after the next webhooks, the day's report", changes("", was.Report, is.Report))
	s.noChanges("after the next webhooks, the tickets", changedLines(was.Tickets, strings.TrimSpace(revived.ReplaceAllString(is.Tickets, ""))))
	s.noChanges("after the next webhooks, the orders that wait for a person", changedLines(strings.Join(was.Notices, "\n"), strings.Join(is.Notices, "\n")))

	before := len(s.vendors.Refunds)
	s.post("/api/targets/refund/resume", fields{})
	var sent []string
	for _, refund := range s.vendors.since(before) {
		sent = append(sent, fmt.Sprint(refund["payment_intent"], " ", refund["amount"]))
	}
	slices.Sort(sent)
	if want := []string{"pi_part-after-all 30000", "pi_part-waiting 30000", "pi_refused-waiting 100000", "pi_sum-then-waiting 30000"}; !slices.Equal(sent, want) {
		s.t.Errorf("the gateway has made %q, want %q", sent, want)
	}
	s.run("doctor")
	s.namesHold()
}

// namesHold shows that the payments of older orders are known, pruned ones too, and that two which shared one stay apart.
func (s *oldShop) namesHold() {
	s.t.Helper()
	before := len(s.vendors.since(0))
	for _, order := range []string{"paid", "pruned-plain"} {
		s.till("again-"+order, "POOR", fields{"refs": fields{"payment": paymentOf(order), "gateway": "stripe"}})
	}
	if sent := s.vendors.since(before); len(sent) > 0 {
		s.t.Errorf("new orders with the payments of older ones were refunded: %v", sent)
	}
	s.part("shared-1", "R-1", 300)
	if left := s.refunds("shared-2")["left"]; left != "1000.00" {
		s.t.Errorf("a part of shared-1 leaves %v of shared-2", left)
	}
}

// sqlOddRows are rows that other programs and other mappings may have left in the released file.
const sqlOddRows = `
UPDATE orders SET amount = 'much' WHERE order_id = 'taken-back';
UPDATE part_refunds SET amount = 'some' WHERE order_id = 'part-retried';
UPDATE ledger SET seq = 0 WHERE order_id IN ('equal-parts', 'simulated');
UPDATE deliveries SET news = 'torn' WHERE order_id = 'stripe/outside' AND state = 'news';
UPDATE deliveries SET reason = 'no refund is due' WHERE order_id = 'shopify/refunded' AND state = 'gone';
UPDATE events SET body = CAST('{"refs":{"order":"4711"}}' AS BLOB) WHERE order_id = 'plain';
UPDATE events SET body = CAST('{"refs":{"payment":"till-1"}}' AS BLOB) WHERE order_id LIKE 'debt%' OR order_id LIKE 'unbooked%' OR order_id LIKE 'cash%' OR order_id = 'paid';
INSERT INTO deliveries (source, came_by, received_at, settled_at, digest, state, payment_id, news, seq)
	SELECT 'stripe', 'webhook', decided_at, decided_at, randomblob(32), 'news', 'pi_' || order_id,
	'{"Refund":"re_' || order_id || '","State":"succeeded","Amount":"500.00","Currency":"MXN"}', seq FROM orders WHERE order_id IN ('refused', 'refused-by-hand')`

// No row stops the upgrade. An order that was overpaid is a question, unless a person has settled its refund since.
func TestReleasedMoneyWithOddRows(t *testing.T) {
	t.Parallel()
	testrun.Slow(t, "starts the program")
	s, _ := unpackOldShop(t)
	o := must(harness.OpenOutside(s.File))(t)
	must(o.Exec(t.Context(), sqlOddRows))(t)
	o.Close()
	if text := s.run("upgrade", "--check"); !strings.Contains(text, "shopify/refunded (MXN): given back 0.00, was 1000.00; left 1000.00, was 0.00; in doubt 1000.00, was 0.00: a word") {
		t.Errorf("the check says:\n%s", text)
	}
	if _, errs, code := e2etest.Run(t, nil, s.Exe, "upgrade", "--db", s.File); code != 0 || strings.Count(errs, "is on no account") != 2 {
		t.Fatalf("the upgrade exits with %d, and does not name each unbooked debt once: %s", code, errs)
	}
	for query, want := range map[string]string{
		`SELECT order_id, topic FROM questions ORDER BY 1`:                                                            "refused | overpaid\nstripe/part-stopped | instead",
		`SELECT count(*) FROM movements WHERE order_id = 'equal-parts' AND teller = 'comanda' AND seq > 0`:            "2",
		`SELECT count(*) FROM movements WHERE order_id LIKE 'refused%' AND gateway_id LIKE 're\_refused%' ESCAPE '\'`: "2",
		`SELECT count(*) FROM movements WHERE payment = 'till-1' AND kind = 'payment'`:                                "10",
		`SELECT thing FROM names WHERE name LIKE '%4711'`:                                                             "order plain",
		`SELECT count(*) FROM movements WHERE seq > (SELECT value FROM sequence)`:                                     "0",
	} {
		if got := s.ask(query); got != want {
			t.Errorf("%s\nanswers %q, want %q", query, got, want)
		}
	}
}

// A copy of the released file that is restored gets its book too.
func TestReleasedMoneyIsRestored(t *testing.T) {
	t.Parallel()
	testrun.Slow(t, "starts the program")
	s, was := unpackOldShop(t)
	backup := s.File
	s.File = filepath.Join(s.Dir, "restored.db")
	s.run("restore", backup)
	s.open(oldGateway)
	for order, before := range was.corrected().Refunds {
		delete(before, "parts") // each that waits may have been sent by the original
		s.noChanges(order, changes("", before, s.refunds(order)))
	}
}

// A PostgreSQL database of the released schema is upgraded as the file is.
func TestReleasedMoneyOnPostgreSQL(t *testing.T) {
	t.Parallel()
	pgtest.Long(t)
	s, was := unpackOldShop(t)
	s.File = onReleasedServer(t, s.File)
	s.checkUpgrade(was)
	s.open(oldGateway)
	was = was.corrected()
	s.sameAnswers(was)
	s.goOn(was)
}

// onReleasedServer copies the rows of a released file into a new PostgreSQL schema of its version, and returns that URL.
func onReleasedServer(t *testing.T, file string) string {
	t.Helper()
	url := pgtest.URL(t)
	steps := slices.DeleteFunc(must(schema.PostgresSteps())(t), func(s schema.Step) bool { return s.Version > 32 })
	if err := must(store.Open(t.Context(), url, db.Options{Steps: func() ([]schema.Step, error) { return steps, nil }}))(t).Close(); err != nil {
		t.Fatal(err)
	}
	from, to := must(harness.OpenOutside(file))(t), must(harness.OpenOutside(url))(t)
	defer from.Close()
	defer to.Close()
	tables := strings.Fields(must(from.Answer(t.Context(), `SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'sqlite_%' AND name NOT IN
		('processes', 'relays', 'sessions', 'login_debts', 'clock', 'home', 'schema_steps', 'sequence', 'ticket_replaced') ORDER BY rowid`))(t))
	must(to.Exec(t.Context(), `SET session_replication_role = replica`))(t) // no triggers
	for _, table := range tables {
		must(to.Exec(t.Context(), `DELETE FROM `+table))(t)
		columns := must(from.Answer(t.Context(), `SELECT group_concat('"' || name || '"') FROM pragma_table_info('`+table+`')`))(t)
		for _, row := range must(from.Query(t.Context(), `SELECT `+columns+` FROM `+table))(t) {
			marks := make([]string, len(row))
			for i, v := range row {
				marks[i] = fmt.Sprint("$", i+1)
				if fmt.Sprintf("%T%[1]v", v) == "[]uint8[]" {
					row[i] = []byte{} // nil would be NULL
				}
			}
			must(to.Exec(t.Context(), `INSERT INTO `+table+` (`+columns+`) VALUES (`+strings.Join(marks, ", ")+`)`, row...))(t)
		}
	}
	for _, table := range []string{"outbox", "attempts", "deliveries", "operator_log", "external_effects_log"} {
		must(to.Query(t.Context(), `SELECT setval(pg_get_serial_sequence('`+table+`', 'id'), max(id)) FROM `+table))(t)
	}
	must(to.Exec(t.Context(), `INSERT INTO commits (id, seq) SELECT max(id) + 1, `+must(from.Answer(t.Context(), `SELECT value FROM sequence`))(t)+` FROM commits`))(t)
	return url
}
