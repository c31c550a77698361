package store

import (
	"strings"
	"testing"
	"time"

	"comanda/store/db"
	"comanda/store/lab/pglab"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
	"comanda/store/restore"
)

const insertMail = `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('ana', 'mail', '{}', 'mail:ana')`

func makeMailReal(t *testing.T, db *DB) {
	update(t, db, func(tx *outbox.Tx) error {
		_, err := tx.MakeReal([]outbox.TargetAddress{{Name: "mail", URL: gate, KeyTTL: 24 * time.Hour}}, "test")
		return err
	})
}

// On a server such a ticket gets its sequence number only after the catch-up.
func TestTicketInsertedJustBeforeTheCatchUpStaysInDoubt(t *testing.T) {
	database, url := openOnServer(t)
	makeMailReal(t, database)
	update(t, database, func(tx *outbox.Tx) error { return tx.Adopt("", "ana") })
	update(t, database, func(tx *outbox.Tx) error { return outbox.TakeOver(tx) })
	noError(t, database.Close())
	asClient(t, url, insertMail)

	command := open(t, url, db.Options{MustExist: true})
	update(t, command, func(tx *outbox.Tx) error { _, err := restore.In(tx).CatchUp("ana"); return err })
	asClient(t, url, `SELECT admit_tickets()`)
	update(t, command, func(tx *outbox.Tx) error { return tx.PresumeSent(1, false) })
	wantNumber(t, command, 1, `SELECT count(*) FROM attempts WHERE added_in_gap = 1 AND `+outbox.IsUnknown)
}

// The last commit that the third server has replayed is one of the second, and is later than the parting.
func TestTwoPromotionsPartAtTheFirst(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	first := pgtest.Server(t)
	url := ownedDatabase(t, first)
	database := open(t, url, db.Options{})
	makeMailReal(t, database)
	noError(t, database.Close())
	failOver := func(from *pglab.Server, meanwhile func()) *pglab.Server {
		to := pgtest.Standby(t, from, pglab.Async)
		meanwhile()
		noError(t, from.Await(t.Context(), `SELECT replay_lsn >= pg_current_wal_flush_lsn() FROM pg_stat_replication`))
		from.Kill()
		noError(t, to.Promote(t.Context()))
		url = strings.Replace(url, from.Addr(), to.Addr(), 1)
		return to
	}
	second := failOver(first, func() {})
	failOver(second, func() { asClient(t, url, insertMail) })

	heir := open(t, url, db.Options{MustExist: true, BusyTimeout: 2 * time.Second})
	update(t, heir, (*outbox.Tx).Touch)
	wantNumber(t, heir, 1, `SELECT count(*) FROM epochs WHERE promoted = 1 AND parted_at BETWEEN 1 AND (SELECT created_at - 1 FROM outbox)`)
}
