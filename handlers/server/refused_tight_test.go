package server

import (
	"errors"
	"log/slog"
	"testing"
	"time"

	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/storetest"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// With the disk nearly full no refused body is kept, and orders are taken; with room again both are.
func TestNoRefusedBodyOnATightDisk(t *testing.T) {
	used := 98
	db, err := store.Open(t.Context(), storetest.Path(t), db.Options{Space: func(string) (db.Space, error) { return db.Space{Used: used}, nil }})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	k := newKeeper(db, slog.New(slog.DiscardHandler), time.Now)
	defer k.close()
	look := func() {
		t.Helper()
		if _, err := db.MeasureSpace(); err != nil {
			t.Fatal(err)
		}
	}
	look()
	if err := k.keep(shop.Refused{Problem: "bad-json"}); !errors.Is(err, errTight) {
		t.Errorf("kept: %v", err)
	}
	if err := db.Accept(t.Context(), (*outbox.Tx).Touch); err != nil {
		t.Errorf("an order is not taken: %v", err)
	}
	used = 50
	look()
	if err := k.keep(shop.Refused{Problem: "bad-json"}); err != nil {
		t.Error(err)
	}
}
