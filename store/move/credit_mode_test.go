package move

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"comanda/schema"
	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/doctor"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// atSchema110 writes to a new database of the last schema whose limits were for each order alone.
func atSchema110(t *testing.T, address string, write func(*shop.Tx) error) {
	t.Helper()
	all := schema.Steps
	if db.IsURL(address) {
		all = schema.PostgresSteps
	}
	steps, err := all()
	ok(t, err)
	steps = pgtest.WithWriteLock(slices.DeleteFunc(steps, func(s schema.Step) bool { return s.Version > 110 }))
	older, err := store.Open(t.Context(), address, db.Options{Readers: 1, Steps: func() ([]schema.Step, error) { return steps, nil }})
	ok(t, err)
	ok(t, errors.Join(older.Update(t.Context(), func(tx *outbox.Tx) error { return write(shop.In(tx)) }), older.Close()))
}

func setLimit(tx *shop.Tx) error {
	return tx.SetCredit(shop.Credit{CustomerID: "C", Currency: "MXN", Limit: "5000.00"}, "ana")
}

// hasMode asks the credit check and the doctor.
func hasMode(t *testing.T, address, want string) {
	t.Helper()
	with(t, address, func(database *store.DB) {
		var terms shop.Terms
		ok(t, database.View(t.Context(), func(tx *outbox.Tx) (err error) { terms, err = shop.In(tx).Terms("C", "MXN"); return err }))
		checks, err := database.Doctor.Checks(t.Context())
		ok(t, err)
		named := slices.ContainsFunc(checks, func(c doctor.Check) bool { return c.Code == "credit_mode" && strings.HasPrefix(c.Answer, want+":") })
		if terms.Account != (want == shop.ModeAccount) || !named {
			t.Errorf("want the mode %s: the terms are %+v, and the doctor names it: %t", want, terms, named)
		}
	})
}

func TestADatabaseKeepsItsCreditMode(t *testing.T) {
	pgtest.Long(t)
	for _, isServer := range []bool{false, true} {
		addresses := func() (from, to string) {
			if isServer {
				return pgtest.URL(t), newFile(t)
			}
			return newFile(t), pgtest.URL(t)
		}
		older, movedOlder := addresses()
		atSchema110(t, older, setLimit)
		hasMode(t, older, shop.ModeOrder)
		moved(t, Request{From: older, To: movedOlder, Who: "test"})
		hasMode(t, movedOlder, shop.ModeOrder)

		chosen, _ := addresses()
		atSchema110(t, chosen, func(tx *shop.Tx) error {
			return errors.Join(setLimit(tx), tx.SetBookMode(shop.ModeOrder, "ana"), tx.SetBookMode(shop.ModeAccount, "ana"))
		})
		hasMode(t, chosen, shop.ModeAccount)

		fresh, movedFresh := addresses()
		with(t, fresh, func(database *store.DB) {
			ok(t, database.Update(t.Context(), func(tx *outbox.Tx) error { return setLimit(shop.In(tx)) }))
		})
		hasMode(t, fresh, shop.ModeAccount)
		moved(t, Request{From: fresh, To: movedFresh, Who: "test"})
		hasMode(t, movedFresh, shop.ModeAccount)
	}
}

func TestAnOlderBackupKeepsItsCreditMode(t *testing.T) {
	older, fresh := newFile(t), newFile(t)
	atSchema110(t, older, setLimit)
	saved, err := backup.Backup(t.Context(), older, newFile(t), db.Options{})
	ok(t, err)
	with(t, fresh, func(*store.DB) {})
	_, err = store.Restore(t.Context(), backup.RestoreRequest{From: saved.File, To: fresh}, db.Options{})
	ok(t, err)
	hasMode(t, fresh, shop.ModeOrder)
}

// The owner may have corrected a debt that an older release lowered twice, so an upgrade must not raise it.
func TestAnUpgradeChangesNoDebt(t *testing.T) {
	pgtest.Long(t)
	lower := func(tx *shop.Tx, order string) error {
		return tx.Book(order, "", book.Report{Total: new(money.Whole(70))})
	}
	for _, address := range []string{newFile(t), pgtest.URL(t)} {
		atSchema110(t, address, func(tx *shop.Tx) (err error) {
			for _, id := range []string{"before", "before too", "after"} {
				o := shop.Order{OrderID: id, EventID: id, CustomerID: "C", Amount: "100.00", Currency: "MXN", CreditOK: true, Decision: "inventory",
					LineItems: shop.JSON(`[]`), Unpaid: true}
				event := shop.Event{EventID: id, OrderID: id, Body: shop.Text("{}"), Digest: make([]byte, 32), Outcome: "decided"}
				_, recordErr := tx.Record(shop.Decision{Event: event, Order: &o, Draws: true})
				_, returnErr := tx.GiveBack(shop.NewPart{OrderID: id, ID: "R", Amount: "30"})
				err = errors.Join(err, recordErr, returnErr)
			}
			return errors.Join(err, lower(tx, "before"), lower(tx, "before too"))
		})
		with(t, address, func(database *store.DB) {
			ok(t, database.Update(t.Context(), func(tx *outbox.Tx) error { return lower(shop.In(tx), "after") }))
			ok(t, database.View(t.Context(), func(tx *outbox.Tx) error {
				all, err := shop.In(tx).Statements([]string{"before", "before too", "after"})
				if got := fmt.Sprint(all["before"].Owes, all["before too"].Owes, all["after"].Owes); got != "40.00 40.00 70.00" {
					t.Errorf("the orders owe %s", got)
				}
				return err
			}))
			if got := ask(t, database, `SELECT count(DISTINCT seq) FROM remarks WHERE seq <= (SELECT value FROM sequence) AND says IN ('kept', 'total')`); got != "[[5]]" {
				t.Errorf("remarks within the sequence: %s", got)
			}
		})
	}
}
