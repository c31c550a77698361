package repair

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/repair/salvage"
	"comanda/store/restore"
)

// mender is the transaction that follows the copying, on the file after its upgrade.
type mender struct {
	salvage.Result
	tx      *outbox.Tx
	sql     *db.Tx
	request Request

	recounted []string
	closed    []string
	shopName  shopName

	// logMayHaveLostHolds says that the operator log has lost lines after an earlier epoch. Such lines can hold a refund
	// back: they name the orders that a repair has lost, and tell that no lookup finds the requests of an interim shop.
	logMayHaveLostHolds bool

	hadLostMoney     bool // an earlier repair has lost rows about money
	hasUnnamedOrders bool // see Report.Unnamed
}

// newMender copies found, since a transaction may run twice.
func newMender(tx *outbox.Tx, r Request, found *salvage.Result) *mender {
	m := &mender{Result: *found, tx: tx, sql: outbox.SQL(tx), request: r, recounted: []string{}, closed: []string{}}
	m.Losses = map[string]*salvage.Loss{}
	for _, table := range slices.Sorted(maps.Keys(found.Losses)) {
		loss := *found.Losses[table]
		loss.Names = slices.Clone(loss.Names)
		if loss.IsOwn && slices.Contains(derivedTables, table) {
			m.recounted = append(m.recounted, table)
		} else {
			m.Losses[table] = &loss
		}
	}
	return m
}

// finish makes the copied rows a shop that can start, and describes it.
func finish(ctx context.Context, db *backup.DB, r Request, found *salvage.Result) (report Report, err error) {
	db.Options().Report("comparing the tables")
	before, err := db.Verify(ctx)
	if err != nil {
		return report, err
	}
	err = update(ctx, db, func(tx *outbox.Tx) (err error) {
		report, err = newMender(tx, r, found).run(ctx, before)
		return err
	})
	if err != nil {
		return report, err
	}
	if report.Whole {
		return report, nil
	}
	// The person who installs the file accepts the orders that are still incomplete, or its first start would call it damaged.
	after, err := db.Verify(ctx)
	if err != nil {
		return report, err
	}
	return report, update(ctx, db, func(tx *outbox.Tx) error { return outbox.AcceptIncomplete(tx, after.Lost) })
}

const (
	sqlCountOrders  = `SELECT count(*) FROM orders`
	sqlHadLostMoney = `SELECT EXISTS (SELECT 1 FROM epochs WHERE cause = '` + outbox.ByRepairOfMoney + `')`
)

func (m *mender) run(ctx context.Context, verified backup.Verified) (Report, error) {
	earlier, err := m.tx.Epoch()
	if err != nil {
		return Report{}, err
	}
	m.logMayHaveLostHolds = (earlier.Number > 0 || m.Lost("epochs")) && m.Lost("operator_log")
	if _, err := m.sql.Find(sqlHadLostMoney, nil, &m.hadLostMoney); err != nil {
		return Report{}, err
	}
	if err := m.compareWitnesses(); err != nil {
		return Report{}, err
	}
	if err := m.noteMissing(verified); err != nil {
		return Report{}, err
	}
	for _, step := range []func() error{m.mend, m.recount, m.closeGuards} {
		if err := step(); err != nil {
			return Report{}, err
		}
	}
	report := m.report()
	if report.Whole {
		err = outbox.CarryHome(m.tx, m.request.File)
	} else {
		report.InDoubt, err = m.beginEpoch(ctx, report.Money)
	}
	if err != nil {
		return report, err
	}
	if err := m.tx.Log(m.request.Who, "file repaired", "", strings.Join(slices.Sorted(maps.Keys(m.Losses)), ", ")); err != nil {
		return report, err
	}
	report.Shop, err = m.tx.Shop()
	if err != nil {
		return report, err
	}
	report.Held, err = outbox.IsHeld(m.tx)
	if err != nil {
		return report, err
	}
	_, err = m.sql.Find(sqlCountOrders, nil, &report.Orders)
	return report, err
}

// noteMissing finds the losses that no broken page shows: commits that a start has missed, and incomplete orders.
func (m *mender) noteMissing(verified backup.Verified) error {
	var missing, accepted int64
	if _, err := m.sql.Find(outbox.SQLLosses, nil, &missing, &accepted); err != nil {
		return err
	}
	isExplained := m.Lost("events", "orders", "outbox", "ledger", "till_journal", "losses")
	if missing > 0 || (verified.Lost > accepted && !isExplained) {
		m.NewestLost = true
	}
	return nil
}

func (m *mender) report() Report {
	r := Report{File: m.request.File, BrokenPages: m.BrokenPages, NewestLost: m.NewestLost, Money: m.NewestLost, Unnamed: m.hasUnnamedOrders,
		Losses: []Loss{}, Recounted: m.recounted, Closed: m.closed}
	for _, table := range slices.Sorted(maps.Keys(m.Losses)) {
		l := m.Losses[table]
		topic, isMoney := topicOf(table, l.IsOwn)
		if table == "shop" && m.shopName == nameFound { // the keys stay the same
			isMoney = false
		}
		if table == "operator_log" {
			isMoney = m.logMayHaveLostHolds
		}
		r.Money = r.Money || isMoney
		r.Losses = append(r.Losses, Loss{Table: table, Topic: topic, Money: isMoney, Rows: max(l.Rows, l.Rebuilt), Exact: l.Exact,
			Names: append([]string{}, l.Names...), Rebuilt: l.Rebuilt, Dropped: l.Dropped, Suspect: l.Suspect, Emptied: l.Emptied})
	}
	r.Whole = len(r.Losses) == 0 && !r.NewestLost
	return r
}

// Under the number of a lost epoch, the new one would take over its receipts' series, and its lists would count as read.
const sqlSkipLostEpochs = `UPDATE epochs SET id = max(id, 1 + (SELECT coalesce(max(epoch), 0) FROM till_series),
	1 + (SELECT coalesce(max(relisted_epoch), 0) FROM sources)) WHERE id = (SELECT max(id) FROM epochs)`

// beginEpoch comes after the guards, since only the tickets of real targets are put in doubt.
func (m *mender) beginEpoch(ctx context.Context, ofMoney bool) (inDoubt int, err error) {
	who := m.request.Who
	inDoubt, err = outbox.BeginRepaired(m.tx, ofMoney, who)
	if err != nil {
		return 0, err
	}
	if _, err := m.sql.Exec(sqlSkipLostEpochs); err != nil {
		return 0, err
	}
	if m.shopName == nameDrawn { // a lookup under the new name proves nothing of a ticket from before this line
		name, err := m.tx.Shop()
		if err != nil {
			return 0, err
		}
		if err := outbox.LogAs(m.tx, who, outbox.LogShopNamed, "", name); err != nil {
			return 0, err
		}
	}
	if m.NewestLost { // a logout or a revocation may be among the lost commits, as after a backup
		if _, err := restore.KeepAccess(ctx, m.tx, "", false, backup.Visitor{}, who); err != nil {
			return 0, fmt.Errorf("end the logins: %w", err)
		}
	}
	return inDoubt, nil
}
