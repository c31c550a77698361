package store

import (
	"fmt"
	"slices"
	"testing"

	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
	"comanda/store/retain"
	"comanda/store/shop"
	"comanda/store/views"
)

func nameCustomer(t *testing.T, db *DB, id, name string) {
	t.Helper()
	update(t, db, func(tx *outbox.Tx) error { return shop.In(tx).NameCustomer(id, name, "test") })
}

func wantCustomers(t *testing.T, db *DB, text string, want ...string) {
	t.Helper()
	var got []string
	for _, c := range view(t, db, func(tx *outbox.Tx) ([]shop.Customer, error) {
		return views.In(tx).Customers(views.CustomerQuery{Text: text, Limit: 3})
	}) {
		got = append(got, c.ID)
	}
	if !slices.Equal(got, want) {
		t.Errorf("%q finds %v, want %v", text, got, want)
	}
}

// A search finds the same customers before and after they are indexed, and forgetting them leaves no trigram.
func TestCustomerIndexChangesNoResult(t *testing.T) {
	t.Parallel()
	db := openNew(t)
	nameCustomer(t, db, "C-1", "Guadalupe Núñez")
	mustExec(t, raw(t, db.Path()), `UPDATE customers SET index_number = 4095`) // the others are in the next segment
	nameCustomer(t, db, "C-2", "Doña Lupe")
	nameCustomer(t, db, "C-3", "王小明 100%")
	nameCustomer(t, db, "C-4", "Lupita Súper")
	for range 2 {
		wantCustomers(t, db, "LUPE", "C-2", "C-1")
		wantCustomers(t, db, "ez adal", "C-1")
		wantCustomers(t, db, "c-2 ñ", "C-2")
		wantCustomers(t, db, "小", "C-3")
		wantCustomers(t, db, "%", "C-3")
		wantCustomers(t, db, "ruiz")
		wantCustomers(t, db, "\xff")
		noError(t, db.Views.Index(t.Context(), 1, nil))
	}
	nameCustomer(t, db, "C-2", "Lupe Ruiz")
	for range 2 {
		wantCustomers(t, db, "lupe", "C-1", "C-2")
		wantCustomers(t, db, "ruiz", "C-2")
		wantCustomers(t, db, "dona")
		noError(t, db.Views.Index(t.Context(), 1, nil))
	}
	nameCustomer(t, db, "C-2", "Not Indexed Yet")
	forget := func(id string) {
		update(t, db, func(tx *outbox.Tx) error {
			return retain.ForgetCredit(retain.In(tx), id, new(retain.ForgetReport))
		})
	}
	forget("C-2")
	wantCustomers(t, db, "lup", "C-1", "C-4")
	forget("C-1")
	forget("C-3")
	forget("C-4")
	wantNumber(t, db, 0, `SELECT count(*) FROM customer_trigrams`)
}

// A trigram with more rows than a search reads hides no customer.
func TestCommonTrigramHidesNobody(t *testing.T) {
	t.Parallel()
	db := openNew(t)
	nameCustomer(t, db, "C-1", "Azul")
	noError(t, db.Views.Index(t.Context(), 1, nil))
	mustExec(t, raw(t, db.Path()), `WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 2000)
		INSERT INTO customer_trigrams SELECT 0, 'a' || i, 1, 1 FROM n`)
	wantCustomers(t, db, "a", "C-1")
}

// A search of two words goes on past any number of customers who have only the first.
func TestSecondWordIsFoundFarDown(t *testing.T) {
	t.Parallel()
	db := openNew(t)
	update(t, db, func(tx *outbox.Tx) error {
		for i := range 700 {
			if err := shop.In(tx).NameCustomer(fmt.Sprintf("C-%03d", i), "María Luna", "test"); err != nil {
				return err
			}
		}
		return nil
	})
	nameCustomer(t, db, "Z-1", "María Zúñiga")
	wantCustomers(t, db, "maria zu", "Z-1")
	wantCustomers(t, db, "maria 99", "C-099", "C-199", "C-299")
}

// The list of balances has the customers that are indexed and those that are not, each once.
func TestCustomersWithABalance(t *testing.T) {
	t.Parallel()
	db := openNew(t)
	nameCustomer(t, db, "C-1", "Ana")
	nameCustomer(t, db, "C-2", "Bea")
	noError(t, db.Views.Index(t.Context(), 1, nil))
	nameCustomer(t, db, "C-3", "Cruz")
	nameCustomer(t, db, "C-4", "Dora")
	mustExec(t, raw(t, db.Path()), `INSERT INTO credit_balances (customer_id, currency, balance)
		VALUES ('C-1', 'MXN', '1.00'), ('C-1', 'USD', '1.00'), ('C-3', 'MXN', '1.00')`)
	got := view(t, db, func(tx *outbox.Tx) ([]shop.Customer, error) {
		return views.In(tx).Customers(views.CustomerQuery{Open: true, Limit: 5})
	})
	if len(got) != 2 || got[0].ID != "C-1" || got[1].ID != "C-3" {
		t.Errorf("listed %v", got)
	}
}

// A dump may lack any page of the index and of the counts.
func TestCustomerIndexAndCountsAreMadeAnew(t *testing.T) {
	t.Parallel()
	pgtest.FileOnly(t, "its dump")
	db := openNew(t)
	nameCustomer(t, db, "C-1", "Lupe")
	noError(t, db.Views.Index(t.Context(), 1, nil))
	client := raw(t, db.Path())
	addDelivery(t, client, 1, "shop", "decided")
	mustExec(t, client, `DELETE FROM customer_trigrams; DELETE FROM delivery_counts`)
	noError(t, db.Views.Update(t.Context(), views.DeriveRows))
	wantCustomers(t, db, "lupe", "C-1")
	wantDeliveryCounts(t, db, "[{shop decided 1 1}]")
}
