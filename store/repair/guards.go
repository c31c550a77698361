package repair

import (
	"fmt"
	"slices"

	"comanda/store/db"
	"comanda/store/journal"
	"comanda/store/login"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// A missing row mostly means "no limit", so a guard whose rows may be lost is closed. Where the operator log is whole, it tells
// how the guard stood, and spares a shop the closing of one that it never had. Its lines about users, pauses and credit have no
// codes of their own, and their actions never change.

func (m *mender) closeGuards() error {
	guards := []struct {
		isDue bool
		name  string
		do    func() error
	}{
		{true, "the logins", m.closeAccess},
		{m.Lost("accounts", "tokens"), "the lost logins", m.noteLostLogins},
		{m.Lost("targets"), "the targets", m.closeTargets},
		{m.Lost("relay_state") || m.NewestLost, "the relay", m.closeRelay},
		{m.Lost("customers", "credit_limits", "credit_book"), "the credit", m.closeCredit},
		{m.Lost("limited_refunds"), "the refund limits", m.countRefundsAgain},
		{m.SetUpMayBeLost, "the set-up", m.closeSetUp},
		{m.Lost("sales", "orders"), "the sources", m.closeSources},
		{m.Lost("retention"), "the pruning", m.closePruning},
		{m.Lost("home"), "the machine", m.closeMachine},
	}
	for _, guard := range guards {
		if !guard.isDue {
			continue
		}
		if err := guard.do(); err != nil {
			return fmt.Errorf("keep %s closed: %w", guard.name, err)
		}
	}
	return nil
}

// noteClosed adds to Report.Closed.
func (m *mender) noteClosed(guard string) {
	if !slices.Contains(m.closed, guard) {
		m.closed = append(m.closed, guard)
	}
}

const whyPaused = "a repair has lost rows"

const (
	endsTarget = `act IN ('` + string(outbox.LogTargetLocal) + `', '` + string(outbox.LogTargetRemoved) + `')`

	// The targets that the log knows as real, or as paused by a person, and the table does not.
	sqlTargetsOfLog = `SELECT subject, TRUE AS is_real FROM operator_log WHERE act = '` + string(outbox.LogTargetReal) + `'
		AND id IN (SELECT max(id) FROM operator_log WHERE act = '` + string(outbox.LogTargetReal) + `' OR ` + endsTarget + ` GROUP BY subject)
		AND subject NOT IN (SELECT name FROM targets WHERE mode = 'real')
	UNION SELECT subject, FALSE FROM operator_log WHERE action = 'target paused' AND who <> 'relay'
		AND id IN (SELECT max(id) FROM operator_log WHERE action IN ('target paused', 'target resumed') OR ` + endsTarget + ` GROUP BY subject)
		AND subject NOT IN (SELECT name FROM targets WHERE paused = 'operator')`
	sqlLostTargets = `SELECT subject, max(is_real) FROM (` + sqlTargetsOfLog + `
	UNION SELECT target, TRUE FROM attempts WHERE $1 AND target <> '' AND kind = 'send' AND target NOT IN (SELECT name FROM targets)) GROUP BY subject`
)

// closeTargets keeps a real target from being simulated. Its address comes from the settings at the next start.
func (m *mender) closeTargets() error {
	type target struct {
		name   string
		isReal bool
	}
	lost, err := db.Collect(m.sql, sqlLostTargets, []any{m.Lost("operator_log")}, func(scan func(...any) error, t *target) error {
		return scan(&t.name, &t.isReal)
	})
	if err != nil {
		return err
	}
	for _, t := range lost {
		if t.isReal {
			if err := outbox.MakeOneReal(m.tx, outbox.TargetAddress{Name: t.name}, m.request.Who); err != nil {
				return err
			}
		}
		m.Of("targets").Rebuilt++
		if err := m.tx.PauseTarget(t.name, m.request.Who, whyPaused); err != nil {
			return err
		}
		m.noteClosed("targets")
	}
	if m.Lost("operator_log") { // some may have left no trace
		return m.pauseRelay()
	}
	return nil
}

const (
	sqlRelayWasPaused = `SELECT action = 'relay paused' FROM operator_log WHERE action IN ('relay paused', 'relay resumed') ORDER BY id DESC LIMIT 1`
	sqlHasRealTarget  = `SELECT 1 FROM targets WHERE mode = 'real'`
)

func (m *mender) closeRelay() error {
	var wasPaused bool
	if _, err := m.sql.Find(sqlRelayWasPaused, nil, &wasPaused); err != nil {
		return err
	}
	sendsForReal, err := m.sql.Find(sqlHasRealTarget, nil, new(int64))
	if err != nil {
		return err
	}
	if m.Lost("relay_state") { // recount has made the row again
		m.Of("relay_state").Rebuilt = 1
	}
	switchIsLost := m.Lost("relay_state") && (wasPaused || m.Lost("operator_log"))
	pauseMayBeLost := m.NewestLost && sendsForReal
	if switchIsLost || pauseMayBeLost {
		return m.pauseRelay()
	}
	return nil
}

func (m *mender) pauseRelay() error {
	m.noteClosed("relay")
	return m.tx.Pause(true, m.request.Who)
}

const (
	// The detail of such a line is the limit, a space and the currency.
	isLimitLine = `act = '` + string(outbox.LogCreditSet) + `' AND detail GLOB '[0-9]* [A-Z][A-Z][A-Z]' AND subject IN (SELECT customer_id FROM customers)`

	sqlLimitsOfLog = `INSERT OR IGNORE INTO credit_limits (customer_id, currency, limit_amount, updated_at)
	SELECT subject, substr(detail, -3), substr(detail, 1, length(detail) - 4), at FROM operator_log
	WHERE ` + isLimitLine + ` ORDER BY id DESC`
	sqlModeOfLog    = `INSERT OR IGNORE INTO credit_book (id, mode) SELECT 1, detail FROM operator_log WHERE action = 'credit mode' ORDER BY id DESC LIMIT 1`
	sqlHasCustomers = `SELECT 1 FROM customers UNION ALL SELECT 1 FROM credit_limits LIMIT 1`
)

// closeCredit also pauses the refunds. With a limit that is missing or too strict, the settings may refund paid orders.
func (m *mender) closeCredit() error {
	hasLog := !m.Lost("operator_log")
	if m.Lost("credit_limits") && hasLog {
		if err := m.rebuild("credit_limits", sqlLimitsOfLog); err != nil {
			return err
		}
	}
	if m.Lost("credit_book") && hasLog { // without a row the mode is the strict one
		if err := m.rebuild("credit_book", sqlModeOfLog); err != nil {
			return err
		}
	}
	hasCustomers, err := m.sql.Find(sqlHasCustomers, nil, new(int64))
	if err != nil {
		return err
	}
	termsMayDiffer := m.Lost("customers") || (hasCustomers && (m.Lost("credit_limits") || !hasLog))
	if !termsMayDiffer {
		return nil
	}
	m.noteClosed("credit")
	return m.tx.PauseTarget(outbox.LedgerRefund, m.request.Who, whyPaused)
}

const sqlCountRefunds = `INSERT OR IGNORE INTO limited_refunds (ticket_id, counted_at) SELECT t.id, max(a.begun_at)
	FROM outbox AS t JOIN attempts AS a ON a.ticket_id = t.id WHERE ` + outbox.IsRefundType + ` AND a.kind = 'send' AND NOT a.` + outbox.IsPresumed + ` GROUP BY t.id`

// countRefundsAgain keeps a refund limit from beginning its period anew.
func (m *mender) countRefundsAgain() error { return m.rebuild("limited_refunds", sqlCountRefunds) }

// closeSetUp may be wrong about the way, which only chooses the steps that the first page lists. A shop that was set up has a user.
func (m *mender) closeSetUp() error {
	tx := shop.In(m.tx)
	if err := tx.LapseRefunds(nil); err != nil { // the lost line may have ended a confirmation
		return err
	}
	m.noteClosed("set_up")
	setUp, err := tx.SetUp()
	if err != nil {
		return err
	}
	users, err := login.In(m.tx).Accounts()
	if err != nil {
		return err
	}
	if setUp.Way != "" || len(users) == 0 {
		return nil
	}
	usesTill, err := journal.In(m.tx).UsesTill()
	if err != nil {
		return err
	}
	if usesTill {
		return tx.BeginSetUp("counter", "", m.request.Who)
	}
	return tx.BeginSetUp("online", "", m.request.Who)
}

// As after a long stop. The lost sale may have been held or closed by a person.
const sqlHoldEarlierOrders = `UPDATE sources SET back_at = $1, back_boot = ''`

func (m *mender) closeSources() error {
	n, err := m.sql.Exec(sqlHoldEarlierOrders, m.tx.Now())
	if n > 0 {
		m.noteClosed("sources")
	}
	return err
}

const sqlPruneNothing = `INSERT OR IGNORE INTO retention (id, nightly, bodies_days, tickets_days) VALUES (1, 0, 30, 400)`

func (m *mender) closePruning() error {
	m.noteClosed("pruning")
	return m.rebuild("retention", sqlPruneNothing)
}

// closeMachine holds the file, which may have been held, or have been another machine's.
func (m *mender) closeMachine() error {
	m.noteClosed("machine")
	return m.tx.Hold()
}
