package store

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"comanda/schema/book"
	"comanda/store/db"
	"comanda/store/journal"
	"comanda/store/outbox"
	"comanda/store/retain"
	"comanda/store/shop"
	"comanda/store/views"
)

func notePayment(id, amount, orderID string) func(*outbox.Tx) error {
	return func(tx *outbox.Tx) error {
		_, _, err := shop.In(tx).NoteEntry(id, shop.Entry{Kind: shop.EntryPayment, CustomerID: "C-1", Amount: amount, Currency: "MXN", OrderID: orderID})
		return err
	}
}

func takeBack(id string) func(*outbox.Tx) error {
	return func(tx *outbox.Tx) error {
		_, _, err := journal.In(tx).TakeBackPayment("C-1", id, "", "ana")
		return err
	}
}

func TestAPaymentThatIsTakenBackLeavesItsOwnDay(t *testing.T) {
	const day = 24 * 60 * 60 * 1000
	database, _ := drawnOrder(t)
	thatDay := open(t, database.Path(), db.Options{Now: func() time.Time { return time.UnixMilli(day) }})
	for id, amount := range map[string]string{"R-1": "40.00", "R-2": "7.00"} {
		update(t, thatDay, notePayment(id, amount, ""))
	}
	update(t, database, takeBack("R-1"))
	wantDebt(t, database, 93)
	for _, to := range []int64{2 * day, 1 << 50} {
		got := view(t, database, func(tx *outbox.Tx) (views.Totals, error) { return views.In(tx).Totals(0, to) }).ByCurrency[0].Collected
		if got != (views.Tally{N: 1, Amount: "7.00"}) {
			t.Errorf("collected until %d: %+v", to, got)
		}
	}
}

func TestTheIDOfAForgottenPaymentForAnOrderStaysTaken(t *testing.T) {
	db, _ := drawnOrder(t)
	update(t, db, notePayment("R-1", "100.00", "O"))
	update(t, db, takeBack("R-1"))
	update(t, db, notePayment("R-2", "100.00", "O"))
	update(t, db, func(tx *outbox.Tx) error {
		return retain.ForgetCredit(retain.In(tx), "C-1", new(retain.ForgetReport))
	})
	wantDebt(t, db, 0)
	for _, id := range []string{"R-1", "R-2"} {
		if err := db.Update(t.Context(), notePayment(id, "100.00", "")); !errors.Is(err, shop.ErrEntryReused) {
			t.Errorf("%s again: %v", id, err)
		}
	}
	if err := db.Update(t.Context(), takeBack("R-2")); !errors.Is(err, shop.ErrNoPayment) {
		t.Errorf("taking it back: %v", err)
	}
}

func TestAReturnOfWhatWasPaidOffIsInTheCustomersFavour(t *testing.T) {
	db, _ := drawnOrder(t)
	update(t, db, notePayment("R-1", "80.00", "O"))
	update(t, db, func(tx *outbox.Tx) error {
		_, err := shop.In(tx).GiveBack(shop.NewPart{OrderID: "O", ID: "a", Amount: "50"})
		return err
	})
	wantDebt(t, db, -30)
	update(t, db, takeBack("R-1"))
	wantDebt(t, db, 50)
}

func TestOpenOrdersLeaveOutWhatPaymentsCovered(t *testing.T) {
	db, _ := drawnOrder(t)
	for i, want := range []string{"[{O 40.00 MXN }]", "[]"} {
		update(t, db, notePayment(shop.Digits(int64(i)), "60.00", ""))
		update(t, db, func(tx *outbox.Tx) error {
			_, _, err := shop.In(tx).NoteEntry(shop.Digits(int64(i)), shop.Entry{Kind: shop.EntryCharge, CustomerID: "C-1", Amount: "500.00", Currency: "MXN"})
			return err
		})
		got := view(t, db, func(tx *outbox.Tx) ([]shop.OpenOrder, error) {
			c, err := views.In(tx).CreditOf(shop.Customer{ID: "C-1"})
			if err != nil {
				return nil, err
			}
			return shop.In(tx).OpenOrders(c, 10)
		})
		if fmt.Sprint(got) != want {
			t.Errorf("after payment %d: %v, want %s", i, got, want)
		}
	}
}

// Of an order of 100, 80 are paid off. A return of 50 in cash takes the open 20 off the debt and pays 30 out, and a
// cancellation then leaves only the other 50 in the customer's favour.
func TestWhatWasPaidOffIsPaidOutOnce(t *testing.T) {
	db, _ := drawnOrder(t)
	update(t, db, notePayment("R-1", "80.00", ""))
	update(t, db, func(tx *outbox.Tx) error {
		_, err := shop.In(tx).GiveBack(shop.NewPart{OrderID: "O", ID: "a", Amount: "50", Way: book.ByCash})
		return err
	})
	wantDebt(t, db, 0)
	s := view(t, db, func(tx *outbox.Tx) (book.Statement, error) { return shop.In(tx).Statement("O") })
	day := view(t, db, func(tx *outbox.Tx) (views.Totals, error) { return views.In(tx).Totals(0, 1<<50) }).ByCurrency[0]
	if got := fmt.Sprint(s.Paid, s.GivenBack, s.OffDebt, s.Owes, s.Left, len(s.Questions), " ", day.Takings); got != "80.00 30.00 20.00 0.00 50.00 0 50.00" {
		t.Errorf("paid, given back, off the debt, owed, left, questions, takings: %s", got)
	}
	update(t, db, func(tx *outbox.Tx) error { return shop.In(tx).Book("O", "shop", book.Report{Ends: book.Cancelled}) })
	wantDebt(t, db, -50)
}
