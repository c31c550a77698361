package store

import (
	"slices"
	"testing"

	"comanda/schema"
	"comanda/store/db"
	"comanda/store/lab/testrun"
	"comanda/store/outbox/outboxtest"
)

// The step that adds pruned_keys fills it with the keys of own effects that went with their orders before.
func TestUpgradeRemembersKeysThatWerePruned(t *testing.T) {
	testrun.Slow(t, "migrates an empty database")
	path := outboxtest.EmptyPath(t)
	all := steps(t)
	mustMigrate(t, path, all[:slices.IndexFunc(all, func(s schema.Step) bool { return s.Version == 56 })])
	app := raw(t, path)
	mustExec(t, app, `INSERT INTO pruned_tickets (order_id, effect_key, ticket_id, wire_key, receipt) VALUES
		('O', 'gone', 101, '', ''), ('P', 'gone', 101, '', ''), ('O', 'back', 102, '', ''), ('O', 'not in the ledger', 103, '', ''),
		('O', 'refund:O', 104, '', ''), ('O', 'part_refund:O:1', 105, '', ''), ('O', 'inventory:O:A', 106, '', ''),
		('O', 'release:O:A', 107, '', ''), ('O', 'centre:1', 108, '', '')`)
	mustExec(t, app, `INSERT INTO ledger (effect_key, order_id, effect_type, status) VALUES
		('gone', 'O', 'mail', 'done'), ('back', 'O', 'mail', 'done'), ('never pruned', 'O', 'mail', 'done'),
		('refund:O', 'O', 'refund', 'done'), ('part_refund:O:1', 'O', 'part_refund', 'done'), ('inventory:O:A', 'O', 'inventory', 'done'),
		('release:O:A', 'O', 'release', 'done'), ('centre:1', 'O', 'centre', 'done')`)
	const insert = `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key) VALUES ('O', 'mail', '{}', `
	mustExec(t, app, insert+`'back')`)
	noError(t, app.Close())

	db := open(t, path, db.Options{})
	wantNumber(t, db, 1, `SELECT count(*) FROM pruned_keys`)
	wantNumber(t, db, 101, `SELECT ticket_id FROM pruned_keys WHERE effect_key = 'gone' AND withdrawn = 0`)
	mustExec(t, raw(t, path), insert+`'gone')`)
	wantNumber(t, db, 0, `SELECT count(*) FROM outbox WHERE idempotency_key = 'gone'`)
}
