package outbox_test

import (
	"testing"
	"time"

	"comanda/store/lab/filetest"
	"comanda/store/outbox"
)

const sqlEntriesRead = `SELECT sum(pg_stat_get_xact_tuples_returned(oid)) FROM pg_class
	WHERE oid = 'outbox'::regclass OR oid IN (SELECT indexrelid FROM pg_index WHERE indrelid = 'outbox'::regclass)`

func TestClaimUnderAnOldSnapshot(t *testing.T) {
	db, url := openOnServer(t)
	other, snapshot := raw(t, url), raw(t, url)
	ids := put(t, db, outbox.TicketInventorySync, 8000)
	filetest.Exec(t, other, `ANALYZE outbox`) // while every ticket is pending
	filetest.Exec(t, snapshot, `BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM outbox`)
	held := claim(t, db, outbox.ClaimRequest{Limit: 1})
	for range 79 {
		c := claim(t, db, outbox.ClaimRequest{})
		update(t, db, func(tx *outbox.Tx) error {
			_, err := tx.SettleLocal(c.Token, c.Tickets, outbox.LedgerInventory)
			return err
		})
	}
	var before, after int64
	update(t, db, func(tx *outbox.Tx) error {
		db.FloorsChecked().Store(tx.Now())
		_, _ = outbox.SQL(tx).Find(sqlEntriesRead, nil, &before) // the transaction repeats an error
		c, err := tx.Claim(outbox.ClaimRequest{Limit: 1, Lease: time.Minute, Holder: "tester"})
		_, _ = outbox.SQL(tx).Find(sqlEntriesRead, nil, &after)
		wantIDs(t, "the next", c.Tickets, ids[7901])
		return err
	})
	if read := after - before; read == 0 || read > 4000 {
		t.Errorf("a claim read %d entries", read)
	}

	update(t, db, func(tx *outbox.Tx) error { _, err := tx.Release(held.Token, ids[:1]); return err })
	wantIDs(t, "released below the floor", claim(t, db, outbox.ClaimRequest{Limit: 1}).Tickets, ids[0])
	filetest.Exec(t, other, `INSERT INTO outbox (id, aggregate_id, effect_type, payload, idempotency_key) VALUES (-5, 'o', 'inventory_sync', '{}', 'k')`)
	wantIDs(t, "inserted below the floor", claim(t, db, outbox.ClaimRequest{Limit: 1}).Tickets, -5)
	filetest.Exec(t, other, `INSERT INTO outbox (id, seq, aggregate_id, effect_type, payload, idempotency_key) VALUES (-9, 1, 'o', 'inventory_sync', '{}', 'old')`)
	db.FloorsChecked().Add(-outbox.FloorsTrustedMS)
	wantIDs(t, "put back unnoticed", claim(t, db, outbox.ClaimRequest{Limit: 1}).Tickets, -9)
}
