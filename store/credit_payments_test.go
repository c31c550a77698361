package store

import (
	"errors"
	"testing"
)

func notePayment(id, amount, orderID string) func(*Tx) error {
	return func(tx *Tx) error {
		_, _, err := tx.NoteEntry(id, Entry{Kind: EntryPayment, CustomerID: "C-1", Amount: amount, Currency: "MXN", OrderID: orderID})
		return err
	}
}

func takeBack(id string) func(*Tx) error {
	return func(tx *Tx) error {
		_, _, err := tx.TakeBackPayment("C-1", id, "", "ana")
		return err
	}
}

func TestAPaymentThatIsTakenBackLeavesItsOwnDay(t *testing.T) {
	const day = 24 * 60 * 60 * 1000
	db, _ := drawnOrder(t)
	for id, amount := range map[string]string{"R-1": "40.00", "R-2": "7.00"} {
		update(t, db, func(tx *Tx) error {
			tx.now = day
			return notePayment(id, amount, "")(tx)
		})
	}
	update(t, db, takeBack("R-1"))
	wantDebt(t, db, 93)
	for _, to := range []int64{2 * day, 1 << 50} {
		got := view(t, db, func(tx *Tx) (Totals, error) { return tx.Totals(0, to) }).ByCurrency[0].Collected
		if got != (Tally{1, "7.00"}) {
			t.Errorf("collected until %d: %+v", to, got)
		}
	}
}

func TestTheIDOfAForgottenPaymentForAnOrderStaysTaken(t *testing.T) {
	db, _ := drawnOrder(t)
	update(t, db, notePayment("R-1", "100.00", "O"))
	update(t, db, takeBack("R-1"))
	update(t, db, notePayment("R-2", "100.00", "O"))
	update(t, db, func(tx *Tx) error { return tx.forgetCredit("C-1", new(ForgetReport)) })
	wantDebt(t, db, 0)
	for _, id := range []string{"R-1", "R-2"} {
		if err := db.Update(t.Context(), notePayment(id, "100.00", "")); !errors.Is(err, ErrEntryReused) {
			t.Errorf("%s again: %v", id, err)
		}
	}
	if err := db.Update(t.Context(), takeBack("R-2")); !errors.Is(err, ErrNoPayment) {
		t.Errorf("taking it back: %v", err)
	}
}
