package repair

import (
	"fmt"
	"slices"

	"comanda/store/outbox"
	"comanda/store/shop"
)

// A disk that drops or misdirects a write leaves a valid page with the wrong rows, and SQLite's pages have no checksums. So the
// copied rows are always compared with the other tables that tell of them. A contradiction counts as a loss of rows, and the
// steps that follow a loss end it, so that the next repair finds the file whole.

// witness is a query for the keys of a table's rows that are missing or outdated. The key of a table's only row is "".
type witness struct {
	table      string
	isDue      bool
	text       string
	isComplete bool   // it knows every row of the table
	then       string // a statement that puts the outdated rows out of force, or ""
}

const (
	sqlUnledgered = `SELECT idempotency_key FROM outbox WHERE status = 'done' AND NOT EXISTS (SELECT 1 FROM ledger WHERE effect_key = outbox.idempotency_key)
	UNION ALL SELECT effect_key FROM external_effects_log AS e WHERE NOT EXISTS (SELECT 1 FROM ledger WHERE effect_key = e.effect_key)
		AND effect_type <> '` + outbox.Centre + `' AND NOT EXISTS (SELECT 1 FROM outbox WHERE idempotency_key = e.effect_key)`
	sqlUnacted = `SELECT effect_key FROM ledger AS l WHERE how = 'local' AND NOT EXISTS (SELECT 1 FROM external_effects_log WHERE effect_key = l.effect_key)`

	// An older page has a ticket as it was before a person discarded it.
	sqlUndiscarded = `SELECT '' FROM ticket_counts AS c WHERE status = 'discarded'
	AND n > (SELECT count(*) FROM outbox WHERE status = 'discarded' AND effect_type = c.effect_type)`

	sqlBodiless = `SELECT CAST(id AS TEXT) FROM deliveries WHERE has_body = 1 AND NOT EXISTS (SELECT 1 FROM delivery_bodies WHERE delivery_id = deliveries.id)`

	// Each epoch is followed by its line, so the newest one is younger than the last line but one.
	epochLines     = ` FROM operator_log WHERE subject = '' AND action = 'epoch begun'`
	sqlEpochIsGone = `SELECT '' WHERE EXISTS (SELECT 1` + epochLines + `)
	AND NOT EXISTS (SELECT 1 FROM epochs WHERE seq > coalesce((SELECT seq` + epochLines + ` ORDER BY id DESC LIMIT 1 OFFSET 1), 0))`

	sqlNoShop       = `SELECT '' WHERE NOT EXISTS (SELECT 1 FROM shop)`
	sqlNoRetention  = `SELECT '' WHERE NOT EXISTS (SELECT 1 FROM retention)`
	sqlRelayIsWrong = `SELECT '' WHERE NOT EXISTS (SELECT 1 FROM relay_state WHERE paused >= coalesce((` + sqlRelayWasPaused + `), 0))`
	sqlWrongTargets = `SELECT DISTINCT subject FROM (` + sqlTargetsOfLog + `)`

	sqlLoggedName = `SELECT detail FROM operator_log WHERE subject = '' AND act = '` + string(outbox.LogShopNamed) + `' ORDER BY id DESC LIMIT 1`
	hasOldName    = ` FROM shop WHERE name <> (` + sqlLoggedName + `)`

	// With max(), SQLite takes the other columns from the newest line. A limit that another client has written since is its own.
	wrongLimits = ` FROM (SELECT subject, substr(detail, -3) AS code, substr(detail, 1, length(detail) - 4) AS amount, at, max(id)
		FROM operator_log WHERE ` + isLimitLine + ` GROUP BY subject, code) AS logged
	WHERE NOT EXISTS (SELECT 1 FROM credit_limits WHERE customer_id = logged.subject AND currency = logged.code
		AND (limit_amount = logged.amount OR updated_at >= logged.at))`
	sqlDropWrongLimits = `DELETE FROM credit_limits WHERE (customer_id, currency) IN (SELECT subject, code` + wrongLimits + `)`

	sqlBookModeIsWrong = `SELECT '' FROM (SELECT detail FROM operator_log WHERE subject = '' AND action = 'credit mode' ORDER BY id DESC LIMIT 1)
	WHERE detail NOT IN (SELECT mode FROM credit_book)`

	lacksStrictMode = `mode <> '` + shop.ModeAccount + `' AND 'mode: ` + shop.ModeAccount + `' = (SELECT detail FROM operator_log
		WHERE subject = customers.customer_id AND act = '` + string(outbox.LogCreditSet) + `' AND detail GLOB 'mode: *' ORDER BY id DESC LIMIT 1)`
)

// compareWitnesses adds the losses that no broken page and no index has shown.
func (m *mender) compareWitnesses() error {
	hasLog := !m.Lost("operator_log")
	witnesses := []witness{
		{table: "epochs", isDue: hasLog, text: sqlEpochIsGone},
		{table: "ledger", isDue: true, text: sqlUnledgered},
		{table: "external_effects_log", isDue: true, text: sqlUnacted, isComplete: true},
		{table: "outbox", isDue: !m.Lost("outbox") && !slices.Contains(m.recounted, "ticket_counts"), text: sqlUndiscarded},
		{table: "delivery_bodies", isDue: true, text: sqlBodiless, isComplete: true},
		{table: "shop", isDue: true, text: sqlNoShop, isComplete: true},
		{table: "shop", isDue: hasLog, text: `SELECT ''` + hasOldName, isComplete: true, then: `DELETE FROM shop`},
		{table: "retention", isDue: true, text: sqlNoRetention, isComplete: true},
		{table: "relay_state", isDue: true, text: sqlRelayIsWrong, isComplete: true},
		{table: "targets", isDue: true, text: sqlWrongTargets, isComplete: hasLog},
		{table: "credit_limits", isDue: true, text: `SELECT subject || ' ' || code` + wrongLimits, isComplete: hasLog, then: sqlDropWrongLimits},
		{table: "credit_book", isDue: hasLog, text: sqlBookModeIsWrong, isComplete: true, then: `DELETE FROM credit_book`},
		{table: "customers", isDue: true, text: `SELECT customer_id FROM customers WHERE ` + lacksStrictMode,
			then: `UPDATE customers SET mode = '` + shop.ModeAccount + `' WHERE ` + lacksStrictMode},
	}
	for _, w := range witnesses {
		if err := m.ask(w); err != nil {
			return err
		}
	}
	if err := m.compareAccess(); err != nil {
		return err
	}
	return m.compareBalances()
}

func (m *mender) ask(w witness) error {
	if !w.isDue {
		return nil
	}
	var knownRows, rows int64
	if known := m.Losses[w.table]; known != nil {
		knownRows = known.Rows
	}
	err := m.sql.Each(w.text, nil, func(scan func(...any) error) error {
		var key string
		if err := scan(&key); err != nil {
			return err
		}
		rows++
		if key != "" {
			m.Of(w.table).AddName(key)
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("compare %s with the other tables: %w", w.table, err)
	}
	if rows > knownRows {
		loss := m.Of(w.table)
		loss.Rows = rows
		loss.Exact = loss.Exact && w.isComplete
	}
	if rows == 0 || w.then == "" {
		return nil
	}
	_, err = m.sql.Exec(w.then)
	return err
}

const (
	openBalances      = `SELECT customer_id, currency, balance FROM credit_balances WHERE trim(balance, '-0.') <> ''`
	sqlBalancesDiffer = `SELECT 1 WHERE EXISTS (` + sqlNewestBalances + ` EXCEPT ` + openBalances + `) OR EXISTS (` + openBalances + ` EXCEPT ` + sqlNewestBalances + `)`
)

// compareBalances has the balances recounted if they are not those of the entries. Once entries may be lost, they know more.
func (m *mender) compareBalances() error {
	if m.hadLostMoney || m.Lost("credit_entries", "epochs") {
		return nil
	}
	differ, err := m.sql.Find(sqlBalancesDiffer, nil, new(int64))
	if err != nil {
		return err
	}
	if !differ {
		return nil
	}
	if !slices.Contains(m.recounted, "credit_balances") {
		m.recounted = append(m.recounted, "credit_balances")
	}
	_, err = m.sql.Exec(`DELETE FROM credit_balances`)
	return err
}
