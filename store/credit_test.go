package store

import (
	"bytes"
	"errors"
	"os"
	"testing"
	"time"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/retain"
	"comanda/store/shop"
	"comanda/store/views"
)

// drawnOrder is a file with one unpaid order of 100.00 on the account of C-1.
func drawnOrder(t *testing.T) (*DB, shop.Order) {
	db := open(t, migratedPath(t), db.Options{Synchronous: "OFF", Readers: 1})
	o := shop.Order{OrderID: "O", EventID: "E", CustomerID: "C-1", Amount: "100.00", Currency: "MXN", CreditOK: true, Decision: "inventory",
		LineItems: shop.JSON(`[{"sku":"A","quantity":2}]`), Unpaid: true}
	update(t, db, func(tx *outbox.Tx) error {
		_, err := shop.In(tx).Record(shop.Decision{Event: shop.Event{EventID: "E", OrderID: "O", Body: shop.Text("{}"), Digest: make([]byte, 32), Outcome: "decided"}, Order: &o, Draws: true,
			Tickets: []outbox.NewTicket{{AggregateID: "O", EffectType: outbox.TicketInventorySync, Payload: `{"sku":"A","quantity":2}`, Key: outbox.Key(outbox.LedgerInventory, "O", "A")}}})
		return err
	})
	return db, o
}

func wantDebt(t *testing.T, db *DB, pesos int64) {
	t.Helper()
	wantNumber(t, db, pesos, `SELECT coalesce(sum(CAST(CAST(balance AS NUMERIC) AS BIGINT)), 0) FROM credit_balances`)
	if a, err := db.Query(t.Context(), sqlText("doctor.sqlNoBalanceWrong")); err != nil || len(a.Rows) > 0 {
		t.Errorf("the invariant finds %v, %v", a.Rows, err)
	}
}

// askFor books the shop's report of a new total of the order O.
func askFor(tx *outbox.Tx, amount string) error {
	total, err := money.Parse(amount)
	if err != nil {
		return err
	}
	return shop.In(tx).Book("O", "", book.Report{Total: &total})
}

func TestBalanceOrderAndDayAgree(t *testing.T) {
	db, _ := drawnOrder(t)
	part := func(id string) func(*outbox.Tx) error {
		return func(tx *outbox.Tx) error {
			_, err := shop.In(tx).GiveBack(shop.NewPart{OrderID: "O", ID: id, Amount: "30"})
			return err
		}
	}
	undo := func(id string) func(*outbox.Tx) error {
		return func(tx *outbox.Tx) error { _, err := shop.In(tx).UndoPart("O", id, "ana"); return err }
	}
	asks := func(amount string) func(*outbox.Tx) error {
		return func(tx *outbox.Tx) error { return askFor(tx, amount) }
	}
	for i, step := range []struct {
		do   func(*outbox.Tx) error
		owed int64
	}{{part("a"), 70}, {asks("80"), 50}, {asks("90"), 50}, {undo("a"), 80}, {part("b"), 50}, {asks("0"), 0}, {undo("b"), 0}} {
		update(t, db, step.do)
		update(t, db, step.do)
		wantDebt(t, db, step.owed)
		g := view(t, db, func(tx *outbox.Tx) (shop.GivenBack, error) { return shop.In(tx).GivenBackOf("O") })
		day := view(t, db, func(tx *outbox.Tx) (views.Totals, error) { return views.In(tx).Totals(0, 1<<50) }).ByCurrency[0]
		if err := db.Views.Index(t.Context(), 1, nil); err != nil || g.Left != shop.Digits(step.owed)+".00" || day.Net != g.Left {
			t.Errorf("step %d: %s left and %s net, want %d; %v", i, g.Left, day.Net, step.owed, err)
		}
	}
}

func TestTakingsAreMoneyAlone(t *testing.T) {
	db, o := drawnOrder(t)
	pay := func(tx *outbox.Tx) error {
		_, _, err := shop.In(tx).NoteEntry("1", shop.Entry{Kind: shop.EntryPayment, CustomerID: "C-1", Amount: "7.00", Currency: "MXN"})
		return err
	}
	paid := func(tx *outbox.Tx) error { _, err := shop.In(tx).OrderPaid(o, "ana"); return err }
	for i, step := range []struct {
		do      func(*outbox.Tx) error
		takings string
	}{{func(tx *outbox.Tx) error { return askFor(tx, "80") }, "0.00"}, {pay, "7.00"}, {pay, "7.00"}, {paid, "80.00"}, {paid, "80.00"}, {func(tx *outbox.Tx) error { return views.In(tx).DropIndex() }, "80.00"}} {
		update(t, db, step.do)
		day := view(t, db, func(tx *outbox.Tx) (views.Totals, error) { return views.In(tx).Totals(0, 1<<50) }).ByCurrency[0]
		if err := db.Views.Index(t.Context(), 1, nil); err != nil || day.Takings != step.takings || day.OnCredit.Amount != "100.00" {
			t.Errorf("step %d: %+v, %v", i, day, err)
		}
	}
}

func TestForgottenDebtorGetsNoPart(t *testing.T) {
	db, _ := drawnOrder(t)
	c := claim(t, db, outbox.ClaimRequest{Limit: 1, Lease: time.Hour})
	update(t, db, func(tx *outbox.Tx) error {
		_, _, err := shop.In(tx).NoteEntry("1", shop.Entry{Kind: shop.EntryPayment, CustomerID: "C-1", Amount: "80.00", Currency: "MXN"})
		_, sent := tx.Remember(c.Tickets[0].ID, outbox.LedgerInventory, "remote")
		return errors.Join(err, sent, askFor(tx, "80"))
	})
	if _, err := db.Retention.Forget(t.Context(), "C-1", "ana", sealFinished); err != nil {
		t.Fatal(err)
	}
	update(t, db, func(tx *outbox.Tx) error {
		if r, err := shop.In(tx).GiveBack(shop.NewPart{OrderID: "O", ID: "a", Amount: "5"}); err == nil || r.GivenBack.Left != "80.00" {
			t.Errorf("%s left, %v", r.GivenBack.Left, err)
		}
		return askFor(tx, "0")
	})
	wantDebt(t, db, 0)
}

func TestShareOfAnOrderTakenBack(t *testing.T) {
	db, _ := drawnOrder(t)
	c := claim(t, db, outbox.ClaimRequest{Limit: 1, Lease: time.Hour})
	update(t, db, func(tx *outbox.Tx) error {
		_, err := shop.In(tx).MarkLineDeadFor(c.Token, c.Tickets[0].ID, outbox.Plainly("no stock"))
		return err
	})
	wantDebt(t, db, 0)
	wantNumber(t, db, 1, `SELECT count(*) FROM outbox`)
}

func TestBalanceInvariantSeesAnotherClient(t *testing.T) {
	for _, change := range []string{`UPDATE credit_balances SET balance = '99.99'`, `DELETE FROM credit_balances`, `DELETE FROM credit_entries`,
		`UPDATE credit_entries SET amount = '1.00'`, `UPDATE orders SET unpaid = 0`, `UPDATE orders SET amount = '99.99'`,
		`UPDATE orders SET decision = 'refund', credit_ok = 0`, `UPDATE credit_entries SET order_id = 'another'`} {
		db, _ := drawnOrder(t)
		mustExec(t, raw(t, db.Path()), change)
		if a, err := db.Query(t.Context(), sqlText("doctor.sqlNoBalanceWrong")); err != nil || len(a.Rows) != 1 {
			t.Errorf("%s: %v, %v", change, a.Rows, err)
		}
	}
}

func TestForgetWaitsForTheBalanceAndErasesTheName(t *testing.T) {
	db := open(t, migratedPath(t), db.Options{Readers: 1})
	for _, kind := range []string{shop.EntryCharge, shop.EntryPayment} {
		update(t, db, func(tx *outbox.Tx) error {
			_, _, err := shop.In(tx).NoteEntry("lupe-1", shop.Entry{Kind: kind, CustomerID: "C-1", Amount: "5.00", Currency: "MXN", Note: "Lupe's son"})
			return errors.Join(err, shop.In(tx).NameCustomer("C-1", "Doña Lupe", "ana"))
		})
		if _, err := db.Retention.Forget(t.Context(), "C-1", "ana", nil); errors.Is(err, retain.ErrStillOpen) != (kind == shop.EntryCharge) {
			t.Fatalf("after a %s: %v", kind, err)
		}
	}
	if db.OnServer() {
		wantNumber(t, db, 0, `SELECT count(*) FROM pg_tables
		WHERE CASE WHEN schemaname = current_schema() THEN table_to_xml(tablename::regclass, true, true, '')::text ILIKE '%lupe%' END`)
		return
	}
	noError(t, db.Close())
	if file, err := os.ReadFile(db.Path()); err != nil || bytes.Contains(bytes.ToLower(file), []byte("lupe")) {
		t.Errorf("the name is still in the file (%v)", err)
	}
}

func TestCustomersOfOlderLimits(t *testing.T) {
	path := migratedPath(t)
	mustExec(t, raw(t, path), `INSERT INTO credit_limits VALUES ('Zoe', 'MXN', '1.00', 1), ('Ángel', 'MXN', '1.00', 1), ('Ángel', 'USD', '1.00', 1)`)
	update(t, open(t, path, db.Options{Readers: 1}), func(tx *outbox.Tx) error {
		found, _ := shop.In(tx).FindCustomer("angel")
		next, _ := views.In(tx).Customers(views.CustomerQuery{After: "Ángel", Limit: 5})
		terms, err := shop.In(tx).Terms("angel", "MXN")
		if len(found) != 1 || len(next) != 1 || terms.Limit != "" {
			t.Errorf("a person finds %v, then %v; an order finds %+v", found, next, terms)
		}
		return err
	})
}

// BenchmarkTerms compares an order's question to the book with a plain look-up of its limit.
func BenchmarkTerms(b *testing.B) {
	db := openNew(b)
	update(b, db, credit("C-1"))
	for name, ask := range map[string]func(*outbox.Tx){
		"limit": func(tx *outbox.Tx) { _, _, _ = shop.In(tx).CreditLimit("C-1", "MXN") },
		"terms": func(tx *outbox.Tx) { _, _ = shop.In(tx).Terms("C-1", "MXN") },
	} {
		b.Run(name, func(b *testing.B) {
			update(b, db, func(tx *outbox.Tx) error {
				for range b.N {
					ask(tx)
				}
				return nil
			})
		})
	}
}

func TestNamesMatchBehindASource(t *testing.T) {
	update(t, newTill(t).db, func(tx *outbox.Tx) error {
		for id, name := range map[string]string{"C-1": "Doña Lupe", "C-2": "207", "web/Doña Lupe": "", "C-3": "Ana Paz", "C-4": "ana paz", "C-5": "Eva"} {
			_ = shop.In(tx).NameCustomer(id, name, "test") // the transaction repeats an error
		}
		for sent, want := range map[string]string{"till/dona lupe": "C-1", "web/Doña Lupe": "web/Doña Lupe", "till/207": "till/207", "till/Eva": "till/Eva",
			"till/C-1": "till/C-1", "Hijo de/Doña Lupe": "Hijo de/Doña Lupe", "till/Ana Paz": "till/Ana Paz"} {
			if got, err := shop.In(tx).Terms(sent, "MXN"); err != nil || got.CustomerID != want || got.Doubt != (sent == "till/Ana Paz") {
				t.Errorf("%s is %+v (%v), want %s", sent, got, err, want)
			}
		}
		return nil
	})
}
