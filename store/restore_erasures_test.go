package store

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"

	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

func erase(t *testing.T, database *DB, customer string) {
	t.Helper()
	_, err := database.Retention.Erase(t.Context(), customer, "cli ana", sealUnlessPending)
	noError(t, err)
}

func wantStillOpen(t *testing.T, database *DB, want ...outbox.KnownErased) {
	t.Helper()
	var got []outbox.KnownErased
	for _, d := range view(t, database, func(tx *outbox.Tx) ([]outbox.Difference, error) { return tx.DifferencesOfKind(outbox.OfErased, 0, 100) }) {
		var k outbox.KnownErased
		noError(t, json.Unmarshal(d.Known, &k))
		got = append(got, k)
	}
	if !slices.Equal(got, want) {
		t.Errorf("listed as not erased: %v, want %v", got, want)
	}
}

func noteEntry(tx *outbox.Tx, id, kind, customer string) error {
	_, _, err := shop.In(tx).NoteEntry(id, shop.Entry{Kind: kind, CustomerID: customer, Amount: "5.00", Currency: "MXN", Note: "of " + customer, Who: "cli ana"})
	return err
}

// twoCustomers is a shop in which C-GONE and C-STAYS each have a row of every kind, all ended.
func twoCustomers(t *testing.T) *DB {
	s := newTill(t)
	for i, c := range []string{"C-GONE", "C-STAYS"} {
		n := string(rune('1' + i))
		s.sell(pesos("order-"+n, c, "5.00"))
		sent := claim(t, s.db, outbox.ClaimRequest{Limit: 5})
		settleAll(t, s.db, sent, sent.Tickets...)
		mailed(t, s.db, "order-"+n, `{"to":"order of `+c+`"}`)
		mailed(t, s.db, "loose-"+n, `{"customer_id":"`+c+`","text":"mail to `+c+`"}`)
		finishAll(t, s.db)
		flow{T: t, db: s.db}.keepWebhook(`{"customer_id":"`+c+`","mail":"`+c+`@x.example"}`, shop.Delivery{State: shop.DeliverySkipped})
		update(t, s.db, func(tx *outbox.Tx) error {
			return errors.Join(shop.In(tx).NameCustomer(c, "Name of "+c, "cli ana"), noteEntry(tx, "c"+n, shop.EntryCharge, c), noteEntry(tx, "p"+n, shop.EntryPayment, c),
				shop.In(tx).KeepRefused(shop.Refused{Problem: "invalid-order", Body: []byte(`{"customer_id":"` + c + `"}`)}),
				errOf(shop.In(tx).DismissRefused(int64(i+1), "cli ana", "asked "+c)))
		})
	}
	s.index()
	return s.db
}

const countRowsOfStays = `SELECT (SELECT count(*) FROM orders WHERE customer_id = 'C-STAYS') + (SELECT count(*) FROM customers WHERE name = 'Name of C-STAYS')
	+ (SELECT count(*) FROM outbox WHERE effect_type = 'mail' AND payload LIKE '%C-STAYS%') + (SELECT count(*) FROM credit_entries WHERE note = 'of C-STAYS')
	+ (SELECT count(*) FROM delivery_bodies WHERE instr(body, 'C-STAYS')) + (SELECT count(*) FROM refused_bodies WHERE instr(body, 'C-STAYS'))`

func TestRestoreBringsNoForgottenCustomerBack(t *testing.T) {
	needsRestores(t)
	database := twoCustomers(t)
	saved := backupOf(t, database).File
	update(t, database, func(tx *outbox.Tx) error {
		return shop.In(tx).NameCustomer("C-GONE", "Second name of C-GONE", "cli ana")
	})
	erase(t, database, "C-GONE")
	erase(t, database, "C-GONE@x.example")
	fileHoldsNo(t, database, "C-GONE")
	for range 2 {
		restored, done := restoreInto(t, database, saved)
		database = restored
		fileHoldsNo(t, database, "C-GONE", "c-gone")
		wantNumber(t, database, 8, countRowsOfStays)
		wantStillOpen(t, database)
		if done.Erased == 0 || len(done.NotCompared) > 0 || len(done.Differences) != 1 {
			t.Errorf("want erasures, and only acts as differences: %+v", done.Compared)
		}
		wantActs(t, database, "customer forgotten", "customer forgotten")
	}
}

func TestRestoreErasesNobodyWhomTheReplacedFileMerelyLacks(t *testing.T) {
	needsRestores(t)
	database := twoCustomers(t)
	older := backupOf(t, database).File
	update(t, database, func(tx *outbox.Tx) error { return shop.In(tx).NameCustomer("C-NEW", "Rosa", "cli ana") })
	mailed(t, database, "new", `{"customer_id":"C-NEW"}`)
	finishAll(t, database)
	newer := backupOf(t, database).File
	erase(t, database, "C-GONE")
	database, _ = restoreInto(t, database, older)
	database, _ = restoreInto(t, database, newer)
	wantNumber(t, database, 2, `SELECT count(*) FROM customers WHERE customer_id IN ('C-NEW', 'C-STAYS')`)
	wantNumber(t, database, 0, `SELECT count(*) FROM customers WHERE customer_id = 'C-GONE'`)
	wantNumber(t, database, 1, `SELECT count(*) FROM outbox WHERE payload LIKE '%C-NEW%'`)
}

func TestRestoreKeepsWhatHasNotEndedWhole(t *testing.T) {
	needsRestores(t)
	s := newTill(t)
	database := s.db
	mailed(t, database, "ended", `{"customer_id":"C-GONE","text":"first secret"}`)
	finishAll(t, database)
	s.sell(pesos("open", "C-GONE", "5.00"), "SKU")
	mailed(t, database, "open-mail", `{"customer_id":"C-GONE","text":"second secret"}`)
	update(t, database, func(tx *outbox.Tx) error { return noteEntry(tx, "c", shop.EntryCharge, "C-GONE") })
	saved := backupOf(t, database).File
	finishAll(t, database)
	update(t, database, func(tx *outbox.Tx) error { return noteEntry(tx, "p", shop.EntryPayment, "C-GONE") })
	erase(t, database, "C-GONE")

	database, _ = restoreInto(t, database, saved)
	fileHoldsNo(t, database, "first secret")
	wantNumber(t, database, 1, `SELECT count(*) FROM outbox WHERE payload LIKE '%second secret%'`)
	wantNumber(t, database, 1, `SELECT count(*) FROM orders WHERE customer_id = 'C-GONE'`)
	wantNumber(t, database, 1, `SELECT count(*) FROM credit_balances WHERE customer_id = 'C-GONE'`)
	wantStillOpen(t, database, outbox.KnownErased{Row: "order", ID: "open"}, outbox.KnownErased{Row: "ticket", ID: "mail:open-mail"}, outbox.KnownErased{Row: "account"})
	wantNumber(t, database, 0, `SELECT count(*) FROM comanda_differences WHERE subject || item || known LIKE '%C-GONE%'`)
}

func TestRestoreErasesOnlyEndedRuns(t *testing.T) {
	needsRestores(t)
	f := newFlow(t, workflow.Definition{Name: "flow", Steps: []workflow.Step{
		{Name: "pack", Effect: "pack"}, {Name: "paid", Signal: "payment", After: []string{"pack"}}}})
	f.complete("ended", `{"street":"Secret Street"}`, `{"customer_id":"CUS-7"}`)
	f.complete("other", `{"street":"Other Street"}`, `{"customer_id":"CUS-8"}`)
	f.add("flow", "running", `{"customer_id":"CUS-7","street":"Needed Street"}`)
	f.start()
	saved := backupOf(t, f.db).File
	update(t, f.db, func(tx *outbox.Tx) error {
		_, err := execIn(tx, `UPDATE runs SET state = 'cancelled', ended_at = 1, due = 0 WHERE ended_at IS NULL`)
		return err
	})
	f.forget("CUS-7")

	database, _ := restoreInto(t, f.db, saved)
	fileHoldsNo(t, database, "Secret Street")
	wantNumber(t, database, 1, `SELECT count(*) FROM runs WHERE erased = 1`)
	wantNumber(t, database, 1, `SELECT count(*) FROM run_steps WHERE result LIKE '%Other Street%'`)
	wantNumber(t, database, 1, `SELECT count(*) FROM outbox WHERE payload LIKE '%CUS-7%' AND payload LIKE '%Needed Street%'`)
	wantNumber(t, database, 1, `SELECT count(*) FROM outbox WHERE payload LIKE '%CUS-7%'`)
	wantStillOpen(t, database, outbox.KnownErased{Row: "ticket", ID: "running"})
}

func TestListedActLeavesNothingOfAForgottenCustomer(t *testing.T) {
	needsRestores(t)
	database := openNew(t)
	empty := backupOf(t, database).File
	update(t, database, func(tx *outbox.Tx) error {
		return errors.Join(shop.In(tx).NameCustomer("Lupe@x.example", "Lupe", "cli ana"), shop.In(tx).NameCustomer("C-2", "Rosa", "cli ana"))
	})
	database, _ = restoreInto(t, database, empty)
	withTheAct := backupOf(t, database).File
	erase(t, database, "lupe@x.example")
	fileHoldsNo(t, database, "Lupe")
	wantActs(t, database, "credit set C-2")

	database, _ = restoreInto(t, database, withTheAct)
	fileHoldsNo(t, database, "Lupe")
	wantActs(t, database, "credit set C-2", "customer forgotten")
}

func TestDamagedFileGivesTheErasuresThatItCan(t *testing.T) {
	needsRestores(t)
	database := twoCustomers(t)
	saved := backupOf(t, database).File
	erase(t, database, "C-GONE")
	noError(t, database.Close())
	zeroPage(t, database.Path(), "pruned_orders", "ASC")
	done, _ := restoreOver(t, saved, database.Path())
	database = open(t, database.Path(), db.Options{})
	if !strings.Contains(strings.Join(done.NotCompared, ";"), "forgotten customers") || done.Differences[outbox.OfUnread] == 0 {
		t.Errorf("the damage is not told: %+v", done.Compared)
	}
	wantNumber(t, database, 0, `SELECT count(*) FROM customers WHERE customer_id = 'C-GONE'`)
	wantNumber(t, database, 8, countRowsOfStays)
}
