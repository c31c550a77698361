package store

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/retain"
	"comanda/store/shop"
	"comanda/store/views"
)

// testShop is a file with a clock of its own.
type testShop struct {
	testing.TB
	db  *DB
	now atomic.Int64
}

const tillOpens = 2_000_000 * shop.QuarterMS

func newTill(t testing.TB) *testShop {
	s := &testShop{TB: t}
	s.now.Store(tillOpens)
	s.db = open(t, migratedPath(t), db.Options{Synchronous: "OFF", Now: func() time.Time { return time.UnixMilli(s.now.Load()) }})
	return s
}

// sell decides an order: with SKUs to be delivered, without to be refunded.
func (s *testShop) sell(o shop.Order, skus ...string) {
	update(s, s.db, func(tx *outbox.Tx) error { _, err := shop.In(tx).Record(decisionOf(o, skus...)); return err })
}

func (s *testShop) check(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *testShop) index() { s.check(s.db.Views.Index(s.Context(), 1, nil)) }

func (s *testShop) list(f views.OrderFilter) (l views.OrderList) {
	s.check(s.db.View(s.Context(), func(tx *outbox.Tx) (err error) { l, err = views.In(tx).ListOrders(f); return err }))
	return l
}

func (s *testShop) totals(from, to int64) (all views.Totals) {
	s.check(s.db.View(s.Context(), func(tx *outbox.Tx) (err error) { all, err = views.In(tx).Totals(from, to); return err }))
	return all
}

func (s *testShop) rows(text string) [][]any {
	a, err := s.db.Query(s.Context(), text)
	s.check(err)
	return a.Rows
}

func orderIDs(rows []views.OrderRow) (ids []string) {
	for _, row := range rows {
		ids = append(ids, row.OrderID)
	}
	return ids
}

func sealFinished(s views.Story) ([]byte, string) {
	if slices.ContainsFunc(s.Tickets, func(t outbox.Ticket) bool {
		return t.Status != "done" && (t.Status != "dead" || t.EffectType != outbox.TicketInventorySync)
	}) {
		return nil, "open"
	}
	return make([]byte, 32), ""
}

var ledgerTypeOf = map[string]string{outbox.TicketIssueRefund: outbox.LedgerRefund, outbox.TicketPartRefund: outbox.LedgerPartRefund, outbox.TicketInventorySync: outbox.LedgerInventory, outbox.TicketInventoryRelease: outbox.LedgerRelease}

// happen does one random thing to the shop.
func (s *testShop) happen(r *rand.Rand, step int) {
	pick := func(query string, do func(tx *outbox.Tx, row []any) error) {
		if rows := s.rows(query); len(rows) > 0 {
			row := rows[r.IntN(len(rows))]
			if err := s.db.Update(s.Context(), func(tx *outbox.Tx) error { return do(tx, row) }); !errors.As(err, new(*shop.PartRefusal)) && !errors.As(err, new(*outbox.Conflict)) {
				s.check(err)
			}
		}
	}
	switch n := r.IntN(20); {
	case n < 4:
		o := pesos(fmt.Sprint([]string{"", "web/"}[r.IntN(2)], step), "C", fmt.Sprintf("%d.%02d", 50+r.IntN(300_000), r.IntN(100)))
		o.Currency = []string{"MXN", "USD"}[r.IntN(2)]
		s.sell(o, []string{"A", "B"}[:r.IntN(3)]...)
	case n < 9:
		s.carry(r)
	case n < 11:
		pick(`SELECT order_id FROM orders WHERE credit_ok = 1`, func(tx *outbox.Tx, row []any) error {
			_, err := shop.In(tx).GiveBack(shop.NewPart{OrderID: row[0].(string), ID: fmt.Sprint(step), Amount: "7.25", Who: "test"})
			return err
		})
	case n < 14:
		act := operator.TicketAction{Do: []string{outbox.ActRetry, outbox.ActDiscard, outbox.ActResolve, outbox.ActFail}[r.IntN(4)], SendAgain: true, Who: "test"}
		which := map[bool]string{true: `status = 'done'`, false: `status IN ('pending', 'dead', 'review')`}[act.Do == outbox.ActFail]
		pick(`SELECT id FROM outbox WHERE effect_type LIKE '%refund' AND `+which, func(tx *outbox.Tx, row []any) error {
			_, err := shop.Operator(tx).Act(row[0].(int64), act)
			return err
		})
	case n < 15: // a success after the ticket was given up
		pick(`SELECT id FROM outbox WHERE effect_type = 'issue_refund' AND status IN ('dead', 'discarded')`, func(tx *outbox.Tx, row []any) error {
			_, err := tx.Remember(row[0].(int64), outbox.LedgerRefund, "remote")
			return err
		})
	case n < 16 && step%3 == 0:
		_, err := s.db.Retention.Prune(s.Context(), retain.Pruning{Seal: sealFinished, TrustClock: true})
		s.check(err)
	case n < 17 && step%3 == 0:
		update(s, s.db, func(tx *outbox.Tx) error { return views.In(tx).DropIndex() })
	default:
		s.index()
	}
}

func (s *testShop) carry(r *rand.Rand) {
	c := claim(s, s.db, outbox.ClaimRequest{Limit: 2})
	for _, t := range c.Tickets {
		n := r.IntN(6)
		update(s, s.db, func(tx *outbox.Tx) (err error) {
			switch n {
			case 0, 1:
				_, err = shop.In(tx).MarkLineDeadFor(c.Token, t.ID, outbox.Plainly("no"))
			case 2:
				_, err = tx.SettleLocal(c.Token, []outbox.Ticket{t}, ledgerTypeOf[t.EffectType])
			default:
				_, err = tx.Remember(t.ID, ledgerTypeOf[t.EffectType], "remote")
			}
			return err
		})
	}
}

// The money of the file in plain SQL: key, source and currency, kind, time, cents.
const recountMoney = `SELECT o.order_id, source || currency, 'sold', decided_at, CAST(replace(amount, '.', '') AS INTEGER) FROM orders o JOIN events USING (event_id)
	UNION ALL SELECT idempotency_key, source || json_extract(payload, '$.currency'),
		CASE WHEN effect_key IS NOT NULL THEN 'returned' WHEN t.status IN ('dead', 'review') THEN 'failed' WHEN t.status = 'pending' THEN 'waiting' ELSE '' END,
		coalesce(l.created_at, t.created_at), CAST(round(100 * CAST(json_extract(payload, '$.amount') AS NUMERIC)) AS BIGINT)
	FROM outbox t JOIN events e ON e.order_id = aggregate_id LEFT JOIN ledger l ON effect_key = idempotency_key WHERE t.effect_type LIKE '%refund'`

// Whenever the index is written, dropped or left behind, totals equal a recount that remembers pruned tickets.
func TestIndexAgreesWithRecount(t *testing.T) {
	testrun.Slow(t, "many rows")
	t.Parallel()
	for seed := range uint64(testrun.Size(1, 4)) {
		s, r, money := newTill(t), rand.New(rand.NewPCG(seed, 26)), map[any][]any{}
		for step := range testrun.Size(100, 300) {
			s.now.Add(1 + r.Int64N(20*shop.QuarterMS))
			s.happen(r, step)
			for _, row := range s.rows(recountMoney) {
				money[row[0]] = row
			}
			from := tillOpens + r.Int64N(int64(1+5*step))*shop.QuarterMS
			for _, span := range [][2]int64{{0, 2 * tillOpens}, {from, from + r.Int64N(2500)*shop.QuarterMS}} {
				if diff := cmp.Diff(recount(money, span), flatTotals(s.totals(span[0], span[1]))); diff != "" {
					t.Fatalf("seed %d, step %d (-recount +index):\n%s", seed, step, diff)
				}
			}
			if step%30 == 29 {
				s.wantStatesListed()
			}
		}
	}
}

func recount(money map[any][]any, span [2]int64) map[string]views.Tally {
	all, cents := map[string]views.Tally{}, map[string]int64{}
	for _, row := range money {
		if key, at := fmt.Sprint(row[1], row[2]), row[3].(int64); row[2] != "" && span[0] <= at && at < span[1] {
			cents[key] += row[4].(int64)
			all[key] = views.Tally{N: all[key].N + 1, Amount: fmt.Sprintf("%d.%02d", cents[key]/100, cents[key]%100)}
		}
	}
	return all
}

func flatTotals(totals views.Totals) map[string]views.Tally {
	all := map[string]views.Tally{}
	for _, t := range totals.BySource {
		for kind, tally := range map[string]views.Tally{"sold": t.Sold, "returned": t.Returned, "waiting": t.Waiting, "failed": t.Failed} {
			if tally != (views.Tally{N: 0, Amount: "0.00"}) {
				all[t.Source+t.Currency+kind] = tally
			}
		}
	}
	return all
}

// wantStatesListed compares the filters with the list of all orders, which uses no index.
func (s *testShop) wantStatesListed() {
	all, counts := s.list(views.OrderFilter{Limit: 1000}).Rows, s.totals(0, 2*tillOpens).States
	for _, state := range views.OrderStates {
		want := orderIDs(slices.DeleteFunc(slices.Clone(all), func(o views.OrderRow) bool { return o.State != state }))
		if got := orderIDs(s.list(views.OrderFilter{State: state, Limit: 1000}).Rows); !slices.Equal(got, want) || counts[state] != int64(len(want)) {
			s.Fatalf("%s: listed %v and counted %d, want %v", state, got, counts[state], want)
		}
	}
}

func TestTotalsOfUnpaidOrders(t *testing.T) {
	t.Parallel()
	s := newTill(t)
	want := func(state, sold, net string) {
		t.Helper()
		got, row := s.totals(0, 2*tillOpens).ByCurrency[0], s.list(views.OrderFilter{}).Rows[0]
		s.index()
		if got.Sold.Amount != sold || got.Net != net || row.State != state {
			t.Errorf("%s with %+v, want %s, %s sold and %s net", row.State, got, state, sold, net)
		}
	}
	o := pesos("1", "C", "100.00")
	o.Unpaid = true
	s.sell(o)
	want(views.OrderDeclined, "0.00", "0.00")
	o.OrderID = "2"
	s.sell(o, "A")
	want(views.OrderWaitsWarehouse, "100.00", "100.00")
	for _, id := range []string{"a", "b"} {
		update(t, s.db, func(tx *outbox.Tx) error {
			_, err := shop.In(tx).GiveBack(shop.NewPart{OrderID: "2", ID: id, Amount: "10.00"})
			return err
		})
	}
	want(views.OrderWaitsWarehouse, "100.00", "80.00")
	update(t, s.db, func(tx *outbox.Tx) error { _, err := shop.In(tx).UndoPart("2", "b", "test"); return err })
	want(views.OrderWaitsWarehouse, "100.00", "90.00")
	c := claim(t, s.db, outbox.ClaimRequest{})
	update(t, s.db, func(tx *outbox.Tx) error {
		_, err := shop.In(tx).MarkLineDeadFor(c.Token, c.Tickets[0].ID, outbox.Plainly("no"))
		return err
	})
	want(views.OrderTakenBack, "100.00", "0.00")
	for _, f := range []views.OrderFilter{{}, {Customer: "C"}, {State: views.OrderDeclined}} {
		if got := s.list(f).Totals[0].Sold; got.Amount != "100.00" {
			t.Errorf("%+v: %v", f, got)
		}
	}
}

func TestExactSums(t *testing.T) {
	for _, c := range [][4]string{{"0.10", "0.30", "MXN", "-0.20"}, {"100000", "1", "JPY", "99999"}, {"1.005", "x", "KWD", "1.005"}, {"999999999999999999.99", "0.01", "USD", "999999999999999999.98"}} {
		if got := shop.ExactSumOf(c[0]).Plus(shop.ExactSumOf(c[1]), -1).Text(c[2]); got != c[3] {
			t.Errorf("%v: %s", c, got)
		}
	}
}

func TestIndexPlans(t *testing.T) {
	pgtest.FileOnly(t, "SQLite's plans")
	t.Parallel()
	db := openNew(t)
	bounded := regexp.MustCompile(`^SCAN (w|wanted)$|^SCAN (k|state) VIRTUAL|jsonb?_each|VALUES|CONSTANT|INDEX outbox_(pending|accepted)$`) // by the open tickets, or the arguments
	for _, text := range []string{sqlText("views.sqlSummaries"), sqlText("views.sqlSummaryTickets"), sqlText("shop.sqlOrdersRefundTickets"),
		sqlText("views.sqlTwins"), sqlText("views.sqlWithinWindow"), sqlText("views.sqlStaleOrders"), sqlText("shop.sqlStaleOrder"),
		sqlText("shop.sqlStaleOrders"), sqlText("shop.sqlStaleTicket"), sqlText("views.sqlOrdersAfter"), sqlText("views.sqlOrdersBefore"), sqlText("views.sqlLinesSize"),
		sqlText("views.sqlIndexedStates"), sqlText("views.sqlTermsInUse"), sqlText("views.sqlUnindexed"),
		sqlText("views.sqlStepTaken"), sqlText("views.sqlIndexedRefunds"), sqlText("views.sqlSumTotals"), sqlText("views.sqlTermBits"),
		sqlText("views.sqlExactBits"), sqlText("views.sqlOrderAmounts")} {
		for step := range strings.SplitSeq(plan(t, db, text), " | ") {
			if (strings.HasPrefix(step, "SCAN") && !bounded.MatchString(step)) || strings.Contains(step, "AUTOMATIC") ||
				strings.HasSuffix(step, "(rowid<?)") || strings.HasSuffix(step, "(segment=?)") || strings.HasSuffix(step, "(span=?)") {
				t.Errorf("%s:\n%s", step, text)
			}
		}
	}
}

func TestNoticeMakesAnOrderNeedYou(t *testing.T) {
	t.Parallel()
	s := newTill(t)
	s.sell(pesos("web/1", "C", "5.00"), "A")
	update(t, s.db, func(tx *outbox.Tx) error {
		return shop.In(tx).PutSale(shop.Sale{OrderID: "web/1", Source: "web", State: shop.SaleDecided, Sale: shop.JSON(`{}`)})
	})
	for _, notice := range []string{"cancelled", ""} {
		s.index()
		update(t, s.db, func(tx *outbox.Tx) error {
			row, _, err := shop.In(tx).Sale("web/1")
			row.Notice = notice
			return errors.Join(err, shop.In(tx).PutSale(row))
		})
		if got := s.list(views.OrderFilter{State: views.OrderNeedsYou}).Rows; (len(got) == 1) != (notice != "") {
			t.Errorf("with the notice %q, %d orders need you", notice, len(got))
		}
	}
}

func TestTicketsOfSeveralOrdersMakeThemStale(t *testing.T) {
	t.Parallel()
	s := newTill(t)
	for _, id := range []string{"web/1", "web/2", "web/3"} {
		s.sell(pesos(id, "C", "5.00"), "A")
	}
	s.index()
	var tickets []outbox.NewTicket
	for i, id := range []string{"web/1", "no order", "web/3", "web/1"} {
		tickets = append(tickets, outbox.NewTicket{AggregateID: id, EffectType: "hook", Payload: "{}", Key: fmt.Sprint("hook:", i)})
	}
	update(t, s.db, func(tx *outbox.Tx) error { _, err := tx.InsertTickets(tickets...); return err })
	const countStale = `SELECT count(*) FROM index_open WHERE ticket_id = 0`
	wantNumber(t, s.db, 2, countStale)
	wantNumber(t, s.db, 0, countStale+` AND number = (SELECT rowid FROM orders WHERE order_id = 'web/2')`)
}
