package repair

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"slices"

	"comanda/schema/book"
	"comanda/store/db"
	"comanda/store/journal"
	"comanda/store/outbox"
)

// mend rebuilds lost rows from other rows, and changes the rows that would be stuck without them.
func (m *mender) mend() error {
	steps := []struct {
		isDue bool
		doing string
		do    func() error
	}{
		{m.Lost("shop"), "name the shop", m.mendShop},
		{m.Lost("ledger"), "fill the ledger", m.rebuildLedger},
		{m.Lost("external_effects_log"), "fill the log of simulated effects", m.rebuildEffects},
		{m.Lost("events"), "make the lost events again", m.rebuildEvents},
		{m.Lost("orders") || m.NewestLost || m.logMayHaveLostHolds, "note the lost orders", m.noteLostOrders},
		{m.Lost("delivery_bodies"), "set the messages without a body aside", m.mendDeliveries},
		{m.Lost("outbox", "turns", "step_windows"), "free the tickets that wait for lost ones", m.mendTurns},
		{m.Lost("run_signals"), "hand the signals to their runs again", m.mendSignals},
		{m.Lost("run_timers"), "set the timeouts and deadlines again", m.mendTimers},
		{m.Lost("till_series"), "note the till's series", m.rebuildSeries},
		{m.Lost("movements", "returns"), "book the till's sales again", m.rebookTill},
		{m.Lost("articles"), "forget the vendors' ids of lost articles", m.dropArticleIDs},
	}
	for _, step := range steps {
		if !step.isDue {
			continue
		}
		if err := step.do(); err != nil {
			return fmt.Errorf("%s: %w", step.doing, err)
		}
	}
	return nil
}

// rebuild runs a statement that adds lost rows to a table.
func (m *mender) rebuild(table, text string, args ...any) error {
	n, err := m.sql.Exec(text, args...)
	m.Of(table).Rebuilt += n
	return err
}

// drop runs a statement that deletes or changes readable rows of a table.
func (m *mender) drop(table, text string, args ...any) error {
	n, err := m.sql.Exec(text, args...)
	if n > 0 {
		m.Of(table).Dropped += n
	}
	return err
}

// shopName is where the shop's name has come from.
type shopName int

const (
	nameKept shopName = iota
	nameFound
	nameDrawn
)

const (
	// A key in the plain form is the name, an underscore and the ticket's key with underscores for colons.
	sqlNameInKeys = `SELECT substr(wire_key, 1, length(wire_key) - length(idempotency_key) - 1) FROM outbox
	WHERE substr(wire_key, -length(idempotency_key) - 1) = '_' || replace(idempotency_key, ':', '_') AND instr(wire_key, '--') = 0 ORDER BY id DESC LIMIT 1`
	sqlNameShop = `INSERT OR IGNORE INTO shop (id, name) VALUES (1, $1)`
)

// mendShop looks everywhere for the name, since it is a part of every key that was sent.
func (m *mender) mendShop() (err error) {
	var name string
	var isKnown bool
	if !m.Lost("operator_log") {
		isKnown, err = m.sql.Find(sqlLoggedName, nil, &name)
		if err != nil {
			return err
		}
	}
	if !isKnown {
		name, isKnown = db.ShopOfBallast(m.request.File)
	}
	if !isKnown && m.request.Shop != "" {
		name = m.request.Shop
		isKnown = true
	}
	if !isKnown {
		isKnown, err = m.sql.Find(sqlNameInKeys, nil, &name)
		if err != nil {
			return err
		}
	}
	m.shopName = nameFound
	if !isKnown {
		random := make([]byte, 5)
		rand.Read(random) // it never fails
		name = hex.EncodeToString(random)
		m.shopName = nameDrawn
	}
	return m.rebuild("shop", sqlNameShop, name)
}

const (
	ledgerColumns = `(effect_key, order_id, effect_type, status, created_at, how, seq)`

	sqlLedgerOfEffects = `INSERT OR IGNORE INTO ledger ` + ledgerColumns + `
	SELECT effect_key, order_id, effect_type, 'done', occurred_at, 'local', seq FROM external_effects_log AS e
	WHERE NOT EXISTS (SELECT 1 FROM outbox WHERE idempotency_key = e.effect_key AND status <> 'done')`

	sqlLedgerOfTickets = `INSERT OR IGNORE INTO ledger ` + ledgerColumns + `
	SELECT t.idempotency_key, t.aggregate_id,
		CASE t.effect_type WHEN '` + outbox.TicketIssueRefund + `' THEN '` + outbox.LedgerRefund + `' WHEN '` + outbox.TicketPartRefund + `' THEN '` + outbox.LedgerPartRefund + `'
			WHEN '` + outbox.TicketInventorySync + `' THEN '` + outbox.LedgerInventory + `' WHEN '` + outbox.TicketInventoryRelease + `' THEN '` + outbox.LedgerRelease + `'
			ELSE t.effect_type END,
		'done', coalesce(t.processed_at, t.created_at),
		CASE WHEN EXISTS (SELECT 1 FROM attempts WHERE ticket_id = t.id AND outcome IN ('done', 'found'))
			OR EXISTS (SELECT 1 FROM pruned_tickets WHERE order_id = t.aggregate_id AND effect_key = t.idempotency_key) THEN 'remote' ELSE 'by hand' END,
		t.ended_seq FROM outbox AS t WHERE t.status = 'done'`
)

// rebuildLedger gives each done ticket its row again, since that guards the key after the ticket is pruned.
func (m *mender) rebuildLedger() error {
	if err := m.rebuild("ledger", sqlLedgerOfEffects); err != nil {
		return err
	}
	return m.rebuild("ledger", sqlLedgerOfTickets)
}

const sqlEffectsOfLedger = `INSERT INTO external_effects_log (effect_key, effect_type, order_id, occurred_at, seq)
	SELECT effect_key, effect_type, order_id, created_at, seq FROM ledger AS l
	WHERE how = 'local' AND NOT EXISTS (SELECT 1 FROM external_effects_log WHERE effect_key = l.effect_key)`

func (m *mender) rebuildEffects() error { return m.rebuild("external_effects_log", sqlEffectsOfLedger) }

// Like a pruned one, such an event has no body, and still makes a repeat a duplicate.
const sqlEventsOfOrders = `INSERT OR IGNORE INTO events (event_id, order_id, body, received_at, seq, source)
	SELECT event_id, order_id, X'', decided_at, seq,
		CASE WHEN EXISTS (SELECT 1 FROM movements WHERE order_id = o.order_id AND kind = 'payment' AND source = '` + book.Till + `') THEN '` + book.Till + `'
			ELSE coalesce((SELECT source FROM sales WHERE order_id = o.order_id), '') END
	FROM orders AS o`

func (m *mender) rebuildEvents() error { return m.rebuild("events", sqlEventsOfOrders) }

const (
	lacksOrder = ` NOT EXISTS (SELECT 1 FROM orders WHERE orders.order_id = trace.order_id)`

	// A held sale has rows in the book before it has an order.
	sqlLostOrders = `SELECT DISTINCT order_id FROM (SELECT order_id FROM events
		UNION ALL SELECT order_id FROM sales WHERE state = 'decided'
		UNION ALL SELECT order_id FROM returns
		UNION ALL SELECT order_id FROM movements
		UNION ALL SELECT order_id FROM remarks
		UNION ALL SELECT order_id FROM credit_entries
		UNION ALL SELECT order_id FROM pruned_orders
		UNION ALL SELECT aggregate_id FROM outbox WHERE effect_type IN ('` + outbox.TicketIssueRefund + `', '` + outbox.TicketInventorySync + `')
		UNION ALL SELECT order_id FROM ledger WHERE effect_type IN ('` + outbox.LedgerRefund + `', '` + outbox.LedgerInventory + `')) AS trace
	WHERE order_id <> '' AND NOT EXISTS (SELECT 1 FROM sales WHERE sales.order_id = trace.order_id AND state = 'held') AND` + lacksOrder

	// No sender repeats a sale at the till, so its event stays.
	sqlDropUndecidedEvents = `DELETE FROM events AS trace WHERE source <> '` + book.Till + `' AND` + lacksOrder
	sqlDropUndecidedSales  = `DELETE FROM sales AS trace WHERE state = 'decided' AND` + lacksOrder
)

// noteLostOrders names each lost order in the operator log, and lets it arrive again. With its event in the file, every repeat
// would fail for the missing decision.
func (m *mender) noteLostOrders() error {
	ids, err := db.Collect(m.sql, sqlLostOrders, nil, db.ScanText)
	if err != nil {
		return err
	}
	if err := outbox.LogEach(m.tx, m.request.Who, outbox.LogOrderLost, append(ids, m.LostOrders...)); err != nil {
		return err
	}
	m.hasUnnamedOrders = !m.namesEveryLostOrder()
	if m.hasUnnamedOrders {
		if err := outbox.NoteUnnamedOrders(m.tx, m.request.Who); err != nil {
			return err
		}
	}
	if err := m.drop("events", sqlDropUndecidedEvents); err != nil {
		return err
	}
	return m.drop("sales", sqlDropUndecidedSales)
}

// namesEveryLostOrder needs one witness that has all orders: the events, or an index with as many ids as rows are lost.
func (m *mender) namesEveryLostOrder() bool {
	hasLostNames := m.logMayHaveLostHolds && (m.hadLostMoney || m.UnnamedMayBeLost)
	if m.NewestLost || hasLostNames {
		return false
	}
	if !m.Lost("orders") || !m.Lost("events") {
		return true
	}
	named := slices.Compact(slices.Sorted(slices.Values(m.LostOrders)))
	loss := m.Losses["orders"]
	return loss.Exact && int64(len(named)) >= loss.Rows
}

// A message that was not read yet gets another digest, so that it is no duplicate when it comes again.
const sqlLoseBodies = `UPDATE deliveries SET has_body = 0, settled_at = coalesce(settled_at, $1),
	state = CASE state WHEN 'waiting' THEN 'aside' ELSE state END,
	reason = CASE state WHEN 'waiting' THEN 'its body was lost in a repair' ELSE reason END,
	digest = CASE state WHEN 'waiting' THEN randomblob(32) ELSE digest END
	WHERE has_body = 1 AND NOT EXISTS (SELECT 1 FROM delivery_bodies WHERE delivery_id = deliveries.id)`

func (m *mender) mendDeliveries() error { return m.drop("deliveries", sqlLoseBodies, m.tx.Now()) }

const (
	unfinishedTickets = `(SELECT id FROM outbox WHERE status <> 'done' AND status <> 'discarded')`
	sqlDropLines      = `DELETE FROM lines WHERE ticket_id NOT IN ` + unfinishedTickets
	sqlDropTurns      = `DELETE FROM turns WHERE ticket_id NOT IN ` + unfinishedTickets + ` OR after_id NOT IN ` + unfinishedTickets

	// A window that has lost all its open tickets would never move again.
	sqlDropSlots = `DELETE FROM step_windows WHERE ticket_id NOT IN ` + unfinishedTickets + `
	OR state <> 'parked' AND ticket_id NOT IN (SELECT id FROM outbox WHERE status IN ('pending', 'processing'))`
	sqlDropStalledWindows = `DELETE FROM step_windows WHERE state = 'waiting' AND window_id NOT IN (SELECT window_id FROM step_windows WHERE state IN ('open', 'retrying'))`

	// 2^62 is the due time of a ticket that a row of turns or of step_windows holds back.
	sqlFreeStranded = `UPDATE outbox SET due_at = 0 WHERE due_at = 4611686018427387904
	AND NOT EXISTS (SELECT 1 FROM turns WHERE ticket_id = outbox.id)
	AND NOT EXISTS (SELECT 1 FROM step_windows WHERE ticket_id = outbox.id) RETURNING id`
)

// mendTurns leaves a ticket to a person if it is no longer known which other one it waits for.
func (m *mender) mendTurns() error {
	if err := m.drop("lines", sqlDropLines); err != nil {
		return err
	}
	if err := m.drop("turns", sqlDropTurns); err != nil {
		return err
	}
	if err := m.drop("step_windows", sqlDropSlots); err != nil {
		return err
	}
	stalled, err := m.sql.Exec(sqlDropStalledWindows)
	if err != nil {
		return err
	}
	mayBeStranded := m.Lost("turns", "step_windows") || stalled > 0
	if !mayBeStranded {
		return nil
	}
	stranded, err := db.Collect(m.sql, sqlFreeStranded, nil, db.ScanID)
	if err != nil {
		return err
	}
	for _, id := range stranded {
		if _, err := outbox.ParkUnbegun(m.tx, id, outbox.ReasonRowLost); err != nil {
			return err
		}
		m.Of("outbox").Dropped++
	}
	return nil
}

// Their epochs are lost, so they get numbers that no epoch has. The new epoch draws a series of its own.
const sqlSeriesOfJournal = `INSERT INTO till_series (epoch, series)
	SELECT min(0, coalesce((SELECT min(epoch) FROM till_series), 0)) - row_number() OVER (ORDER BY series), series
	FROM (SELECT DISTINCT series FROM till_journal) WHERE series NOT IN (SELECT series FROM till_series)`

func (m *mender) rebuildSeries() error { return m.rebuild("till_series", sqlSeriesOfJournal) }

func (m *mender) rebookTill() error {
	added, err := journal.Rebook(journal.In(m.tx))
	if added.Movements > 0 {
		m.Of("movements").Rebuilt += added.Movements
	}
	if added.Returns > 0 {
		m.Of("returns").Rebuilt += added.Returns
	}
	return err
}

const sqlDropArticleIDs = `DELETE FROM article_ids WHERE NOT EXISTS (SELECT 1 FROM articles WHERE id = article_ids.article)`

func (m *mender) dropArticleIDs() error { return m.drop("article_ids", sqlDropArticleIDs) }
