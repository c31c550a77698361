package store

import (
	"errors"
	"testing"

	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/shop"
)

func shopOf(t *testing.T, db *DB) (name string) {
	t.Helper()
	update(t, db, func(tx *outbox.Tx) (err error) { name, err = tx.Shop(); return err })
	return name
}

func TestShopName(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	quick := db.Options{Synchronous: "OFF", Readers: 1}
	db := open(t, emptyPath(t), quick)
	if name := shopOf(t, db); name == "" || name == shopOf(t, openNew(t)) {
		t.Errorf("two new files, and the name %q", name)
	}
	update(t, db, func(tx *outbox.Tx) error { return shop.In(tx).NameShop("centro", "test") })
	put(t, db, outbox.TicketIssueRefund, 1)
	sendRefund(t, db, "k", outbox.Happened)
	for name, want := range map[string]error{"centro": nil, "norte": shop.ErrShopNamed, "": shop.ErrShopNamed} {
		if err := db.Update(t.Context(), func(tx *outbox.Tx) error { return shop.In(tx).NameShop(name, "test") }); !errors.Is(err, want) {
			t.Errorf("%q after a send: %v, want %v", name, err, want)
		}
	}
	if db.OnServer() {
		return
	}
	backup := newPath(t)
	if err := copyInUse(t.Context(), db.Path(), backup); err != nil {
		t.Fatal(err)
	}
	if name := shopOf(t, open(t, backup, quick)); name != "centro" {
		t.Errorf("the copy is named %q", name)
	}
}

func TestOldFileHasNoShopName(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	pgtest.FileOnly(t, "schema steps before PostgreSQL's first")
	path := newPath(t)
	mustMigrate(t, path, steps(t)[:10])
	byHand(t, path, insertTicket)
	db := open(t, path, db.Options{Synchronous: "OFF", Readers: 1})
	if name := shopOf(t, db); name != "" {
		t.Fatalf("its keys would begin with %q", name)
	}
	sendRefund(t, db, "refund:ORD-1", outbox.Accepted)
	update(t, db, func(tx *outbox.Tx) error { return shop.In(tx).NameShop("centro", "test") })
	if key := *ticket(t, db, 1).WireKey; key != "refund:ORD-1" {
		t.Errorf("a later name has changed a sent key to %q", key)
	}
}
