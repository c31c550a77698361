package store

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"comanda/store/db"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

func TestSearchFinds(t *testing.T) {
	t.Parallel()
	s := newTill(t)
	s.sell(pesos("shop/1042", "Doña Lupe", "5409.00"))
	c := claim(t, s.db, outbox.ClaimRequest{})
	s.sell(pesos("ORD-001042", "CUS-7", "5409.50"), "CAFÉ-01", "MOL-02")
	s.sell(pesos("ORD-10420", "cus-7", "5.00"), "CAFÉ-02")
	update(t, s.db, func(tx *outbox.Tx) error { return shop.In(tx).NameCustomer("CUS-7", "José Pérez", "test") })
	update(t, s.db, func(tx *outbox.Tx) error {
		_, err := shop.NoteNews(shop.In(tx), c.Tickets[0].ID, outbox.Confirmed, shop.News{Receipt: "re_3NxQ9"})
		return err
	})
	const lupe, jose, other = "shop/1042", "ORD-001042", "ORD-10420"
	finds := func(when string) {
		for text, want := range map[string][]string{
			"Doña Lupe 5,409": {lupe}, "Doña Lupe asks for her 5,409 pesos": {lupe}, "DON\u0303A": {lupe}, "lup": {lupe}, "lupe mol": nil,
			"5409.00": {lupe}, "$5.409,00": {lupe}, "MXN 5409": {jose, lupe}, "5409,5": {jose}, "5 409": {jose, lupe}, "540": nil, "5,000": nil,
			"1042": {jose, lupe}, "#1042": {jose, lupe}, "ord1042": {jose}, "ord-104": {other, jose}, "SHOP/1042": {lupe}, "shop/9": nil,
			"cafe": {other, jose}, "cafe-02": {other}, "perez jose": {jose}, "RE_3nxq9": {lupe}, "3nx": {lupe}, "%": nil, "\xff\x00": nil, "!delivered": nil,
		} {
			if got := orderIDs(s.list(views.OrderFilter{Text: text}).Rows); !slices.Equal(got, want) {
				t.Errorf("%s, %q finds %v, want %v", when, text, got, want)
			}
		}
		for f, want := range map[views.OrderFilter][]string{{Customer: "CUS-7"}: {jose}, {Buyer: "perez"}: {jose}, {Buyer: "lupe"}: {lupe}, {Buyer: "cafe"}: nil,
			{Source: new("")}: {other, jose}, {To: tillOpens}: nil, {From: tillOpens, Source: new("shop")}: {lupe}} {
			if got := orderIDs(s.list(f).Rows); !slices.Equal(got, want) {
				t.Errorf("%s, %+v finds %v, want %v", when, f, got, want)
			}
		}
	}
	finds("before the index")
	s.index()
	finds("in the index")
	if l := s.list(views.OrderFilter{Text: "lupe wants 5,409"}); fmt.Sprint(l.Rows[0].Why, l.Ignored) != "[{customer Doña Lupe} {amount 5409.00}] [wants]" {
		t.Errorf("found for %v without %v", l.Rows[0].Why, l.Ignored)
	}
	settleAll(t, s.db, c, c.Tickets...)
	_, err := s.db.Retention.Forget(t.Context(), "Doña Lupe", "test", sealFinished)
	s.check(err)
	s.index()
	wantNumber(t, s.db, 0, `SELECT count(*) FROM index_terms WHERE term LIKE '%lupe%'`)
}

// The orders of a migrated file, which lie across the end of a segment.
func TestOrdersWhileTheIndexCatchesUp(t *testing.T) {
	testrun.Slow(t, "many rows")
	t.Parallel()
	s := newTill(t)
	mustExec(t, raw(t, s.db.Path()), `WITH RECURSIVE n(i) AS (SELECT 3001 UNION ALL SELECT i + 1 FROM n WHERE i < 4700)
		INSERT INTO orders (rowid, order_id, event_id, customer_id, amount, currency, category, priority, credit_ok, decision, decided_at)
		SELECT i, i, i, 'C' || (i % 100), '1.10', 'MXN', '', '', 1, 'inventory', i * 60000 FROM n`)
	if l := s.list(views.OrderFilter{Text: "4700"}); l.Behind < 200 || len(l.Rows) != 1 {
		t.Errorf("%d behind, with %d rows", l.Behind, len(l.Rows))
	}
	second, done := open(t, s.db.Path(), db.Options{Synchronous: "OFF"}), make(chan error)
	go func() { done <- second.Views.Index(t.Context(), views.IndexSet, nil) }()
	s.check(s.db.Views.Index(t.Context(), views.IndexSet, nil))
	s.check(<-done)
	for i := range views.MostNamesakes + 1 {
		update(t, s.db, func(tx *outbox.Tx) error {
			return shop.In(tx).NameCustomer(fmt.Sprint("C", i), "María "+[]string{"Ruiz", "Paz"}[min(i/10, 1)], "test")
		})
	}
	if all, ten := s.list(views.OrderFilter{Text: "maria"}), s.list(views.OrderFilter{Text: "maria ruiz"}); !all.Namesakes || ten.Namesakes || ten.Totals[0].Sold.N != 170 {
		t.Errorf("too many: %t and %t; found %v", all.Namesakes, ten.Namesakes, ten.Totals)
	}
	commits := s.db.Commits()
	s.check(s.db.Views.Index(t.Context(), views.IndexSet, nil))
	if s.db.Commits() != commits {
		t.Error("less than a set was written")
	}
	for f, want := range map[views.OrderFilter]views.Tally{{Limit: 7}: {N: 1700, Amount: "1870.00"}, {Limit: 7, Customer: "C95"}: {N: 17, Amount: "18.70"}} {
		page := func(before, after int64) views.OrderList { f.Before, f.After = before, after; return s.list(f) }
		one := page(0, 0)
		two := page(one.Older, 0)
		three := page(two.Older, 0)
		if three.Totals[0].Sold != want || three.Behind != 0 || (f.Customer != "" && (three.Older != 0 || fmt.Sprint(orderIDs(three.Rows)) != "[3295 3195 3095]")) {
			t.Errorf("the third page is %+v", three)
		}
		if back := page(0, page(0, three.Newer).Newer); !slices.Equal(orderIDs(back.Rows), orderIDs(one.Rows)) || back.Newer != 0 {
			t.Errorf("back at %v and %d, want %v", orderIDs(back.Rows), back.Newer, orderIDs(one.Rows))
		}
	}
}

func TestTwinOrders(t *testing.T) {
	t.Parallel()
	s := newTill(t)
	s.sell(pesos("first", "C", "9.00"), "A", "B")
	s.sell(pesos("sum", "C", "9.01"), "A", "B")
	s.sell(pesos("articles", "C", "9.00"), "A")
	for i := range 70 {
		s.sell(pesos(fmt.Sprint(i), fmt.Sprint(i), "9.00"), "A", "B")
	}
	s.now.Add(views.TwinWindowMS)
	s.sell(pesos("second", "C", "9.00"), "B", "A")
	s.now.Add(views.TwinWindowMS + 1)
	s.sell(pesos("late", "C", "9.00"), "A", "B")
	marked := slices.DeleteFunc(s.list(views.OrderFilter{Limit: 100}).Rows, func(o views.OrderRow) bool { return !o.Twin })
	if got := strings.Join(orderIDs(marked), " "); got != "second first" {
		t.Errorf("twins are %q", got)
	}
}
