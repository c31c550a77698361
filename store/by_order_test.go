package store

import (
	"regexp"
	"testing"

	"comanda/store/db"
	"comanda/store/doctor"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
	"comanda/store/views"
)

// Rows of another client are found under their order, whatever their keys say.
func TestRowsOfAnOrder(t *testing.T) {
	path := migratedPath(t)
	db, other := open(t, path, db.Options{}), raw(t, path)
	mustExec(t, other, `INSERT INTO ledger (order_id, effect_key, effect_type, status) SELECT *, 'any', 'done' FROM (VALUES
		('A', 'refund:A'), ('A', 'inventory:A:1'), ('A', 'inventory:A:~'), ('A', 'inventory:A'), ('A', 'release:A:1'), ('A', 'refund:B'),
		('A1', 'inventory:A1:1'), ('A:1', 'inventory:A:1:2'), ('A:1', 'inventory:A%3A1:2'), ('B', 'inventory:A:3'), ('ñ', 'inventory:ñ:ü')) AS keys;
		INSERT INTO external_effects_log (order_id, effect_key, effect_type) SELECT order_id, effect_key, effect_type FROM ledger;
		INSERT INTO events (order_id, event_id, body, received_at) SELECT order_id, effect_key, `+blob("")+`, 1 FROM ledger`)
	for id, want := range map[string]int{"A": 6, "A1": 1, "A:1": 2, "B": 1, "ñ": 1} {
		update(t, db, func(tx *outbox.Tx) error {
			s, err := views.In(tx).Story(id)
			if len(s.Ledger) != want || len(s.Effects) != want || len(s.Events) != want {
				t.Errorf("%s has %d ledger rows, %d effects and %d events, want %d each", id, len(s.Ledger), len(s.Effects), len(s.Events), want)
			}
			return err
		})
	}
}

func TestOrdinaryOrderIsInNoIndexOnItsID(t *testing.T) {
	pgtest.FileOnly(t, "its pages")
	db := openNew(t)
	update(t, db, func(tx *outbox.Tx) error {
		if _, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "shop/2", EffectType: outbox.TicketInventorySync, Payload: "{}", Key: outbox.Key(outbox.LedgerInventory, "shop/2", "SKU")}); err != nil {
			return err
		}
		return accept(tx, "1")
	})
	c := claim(t, db, outbox.ClaimRequest{})
	settleAll(t, db, c, c.Tickets...)
	wantNumber(t, db, 2, `SELECT count(*) FROM ledger`)
	wantNumber(t, db, 0, `SELECT sum(ncell) FROM dbstat WHERE name IN ('events_order_id', 'ledger_order_id', 'external_effects_log_order_id')`)
}

// A bare order_id = $1 on these tables gives the right rows, so only its plan shows the mistake.
func TestPlansByOrderScanNoTable(t *testing.T) {
	pgtest.FileOnly(t, "SQLite's plans")
	db := openNew(t)
	byOrder := regexp.MustCompile(`(?s)^\s*(SELECT|INSERT|UPDATE|DELETE|WITH)\b.*\b(events|ledger|external_effects_log)\b.*order_id (=|IN) [$(]`)
	scan := regexp.MustCompile(`SCAN (events|ledger|external_effects_log|outbox|orders|sales|e|line)\b|AUTOMATIC`)
	for _, text := range append(readSource().texts(byOrder), doctor.SQLNoOrderBothWays) {
		if got := plan(t, db, text); scan.MatchString(got) {
			t.Errorf("use eventOfOrder or effectOfOrder in\n%s\n%s", text, got)
		}
	}
}

// An order's articles are told from its tickets, so those stay however many newer ones an application adds.
func TestBriefStoryKeepsAnOrdersStock(t *testing.T) {
	c := newCounter(t, "A")
	c.settle("inventory:O:A", "local")
	mustExec(t, raw(t, c.db.Path()), `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key)
		WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 502) SELECT 'O', 'mail', '{}', 'k' || i FROM n;
		INSERT INTO ledger (effect_key, order_id, effect_type, status, seq) SELECT idempotency_key, 'O', 'mail', 'done', 1000000 + id FROM outbox WHERE effect_type = 'mail'`)
	s := view(t, c.db, func(tx *outbox.Tx) (views.Story, error) { return views.In(tx).BriefStory("O") })
	if s.Tickets[0].Key != "inventory:O:A" || s.Tickets[1].Key != "k3" || s.TicketsOmitted != 2 {
		t.Errorf("the tickets begin with %s and %s, and %d are omitted", s.Tickets[0].Key, s.Tickets[1].Key, s.TicketsOmitted)
	}
	if s.Ledger[0].EffectKey != "inventory:O:A" || s.LedgerOmitted != 2 {
		t.Errorf("the ledger begins with %s, and %d rows are omitted", s.Ledger[0].EffectKey, s.LedgerOmitted)
	}
}
