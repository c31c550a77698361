//go:build integration

package simulation

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"
)

// moneyTables can tell that a refund was made, or is not owed.
var moneyTables = []string{"ledger", "outbox", "attempts", "returns", "movements", "remarks"}

// repairReport is the output of `comanda repair`.
type repairReport struct {
	Whole, Money bool
	Losses       []tableLoss
	Findings     []string
}

type tableLoss struct {
	Table         string
	Rows, Dropped int
	Exact         bool
}

// damageAndRepair blanks one page of the stopped box's file, and repairs it. If rows are lost, the staff catch up as after a restore.
func (w *walk) damageAndRepair() bool {
	w.box.heal()
	w.comeToRest()
	w.oweRefunds()
	w.closeRefund()
	w.box.heal()
	w.box.start() // a killed server leaves a -wal
	w.settle()
	w.box.stop()

	before := w.box.readContents()
	damaged := w.drawPage(before)
	w.tellTill("the page %d of %s is blank", damaged.number, damaged.tree)
	w.box.blank(damaged, before.pageSize)
	var report repairReport
	w.box.decode([]byte(w.box.mustRun("repair", "--yes", "--json")), &report)
	w.box.remove("comanda.db.before-restore-*")
	w.judgeRepair(damaged, report, before, w.box.readContents())

	if report.Whole {
		w.counts.add("repair: nothing is lost")
		for _, o := range w.orders {
			w.tell(o, "the file is repaired, and nothing is lost")
		}
		w.rough = true
		w.box.start()
		return true
	}
	w.counts.add("repair: rows are lost")
	w.counts.add("repair: rows are lost of " + damaged.table)
	for _, o := range slices.Concat(w.past, w.orders) {
		if report.Money && o.arrived {
			o.confirmed = map[string]bool{}
			o.eventful = true
		}
	}
	asRepaired := w.beginGap()
	clear(w.paused) // goBack resumes them
	w.goBack(asRepaired, false)
	return true
}

// drawPage takes a page with rows about money, or else one of any index.
func (w *walk) drawPage(c contents) page {
	if w.chance(25) {
		return oneOf(w, those(c.pages, func(p page) bool { return p.tree != p.table })...)
	}
	table := oneOf(w, those(moneyTables, func(table string) bool { return len(c.rows[table]) > 0 })...)
	return oneOf(w, those(c.pages, func(p page) bool { return p.tree == table })...)
}

// judgeRepair holds each row that is missing or has changed against the report, and notes which orders have lost rows.
func (w *walk) judgeRepair(damaged page, report repairReport, before, after contents) {
	if damaged.tree != damaged.table && !report.Whole {
		w.giveUpRun(refusesWork, "a blank page of the index %s costs %+v", damaged.tree, report.Losses)
	}
	for _, table := range slices.Sorted(maps.Keys(before.rows)) {
		missing := before.missingIn(after, table)
		if len(missing) == 0 {
			continue
		}
		i := slices.IndexFunc(report.Losses, func(l tableLoss) bool { return l.Table == table })
		if i < 0 || report.Whole {
			w.giveUpRun(lostInSilence, "after a blank page of %s, %s lacks %d rows such as %.300s", damaged.tree, table, len(missing), missing[0].text)
		}
		loss := report.Losses[i]
		if loss.Exact && len(missing) > loss.Rows+loss.Dropped {
			w.giveUpRun(lostInSilence, "%s lacks %d rows, which is more than %+v", table, len(missing), loss)
		}
		if slices.Contains(moneyTables, table) && !report.Money {
			w.giveUpRun(lostInSilence, "%s lacks %d rows, and the repair says that none is about money", table, len(missing))
		}
		for _, r := range missing {
			w.noteLoss(r.orderID, table)
		}
	}
}

// lostRows names a table that has lost rows about an order, or about a sale at the till.
type lostRows struct{ orderID, table string }

func (w *walk) noteLoss(orderID, table string) {
	if w.lostAt(orderID, table).Equal(time.Now()) {
		return
	}
	w.losses[lostRows{orderID, table}] = time.Now()
	if o := w.byID[orderID]; o != nil {
		w.tell(o, "the file is repaired, and %s has lost rows of this order", table)
	}
}

// lostAt is zero if the table has all of the order's rows.
func (w *walk) lostAt(orderID, table string) time.Time { return w.losses[lostRows{orderID, table}] }

func (w *walk) hasLost(orderID string, tables ...string) bool {
	return slices.ContainsFunc(tables, func(table string) bool { return !w.lostAt(orderID, table).IsZero() })
}

// lostBook reports whether rows are lost from which the program adds up an order's refunded and owed amounts.
func (w *walk) lostBook(orderID string) bool {
	return w.hasLost(orderID, "movements", "returns", "remarks")
}

// lostPayment reports whether the program may no longer know which payment is an order's, and so gets no gateway's news of it.
// Only the book has that name for an order in the program's own format.
func (w *walk) lostPayment(o *order) bool { return o.door == "till" && w.hasLost(o.id, "movements") }

// mugsOfLostReturns may stay out of stock, since only a return's row says that they are still to be put back.
func (w *walk) mugsOfLostReturns(o *order) (sum int) {
	for _, p := range o.promises {
		if !p.at.After(w.lostAt(o.id, "returns")) {
			sum += p.mugs
		}
	}
	return sum
}

// doubtfulDebts bounds the excess that the program may have booked as collected: orders on credit that were paid up, and whose
// book may have lost a deposit or a return by then.
func (w *walk) doubtfulDebts() (sum int) {
	for _, o := range slices.Concat(w.past, w.orders) {
		if o.paidUp && w.lostBook(o.id) {
			sum += price
		}
	}
	return sum
}

// reportsLostRows reports whether a finding of the doctor is the gap that a repair has left.
func (w *walk) reportsLostRows(check, answer string) bool {
	named := ticketKeys.FindAllStringSubmatch(answer, -1)
	isUnexplained := func(key []string) bool { return !w.hasLost(key[1], "movements") }
	return strings.HasSuffix(check, "a done refund has its movement") && len(named) > 0 && !slices.ContainsFunc(named, isUnexplained)
}

var ticketKeys = regexp.MustCompile(`refund:([^:; ]+)`)

// confirm notes that a person has let a refund go.
func (o *order) confirm(key string) {
	if o.confirmed != nil {
		o.confirmed[key] = true
	}
}

// judgeConfirmed holds that a person has seen each refund of an order that is older than a loss of rows about money.
func (w *walk) judgeConfirmed(s send) {
	o := s.order
	if o.confirmed == nil || s.refund.ticket == "" {
		return
	}
	w.counts.add("repair: a refund of an earlier order is sent")
	if !o.confirmed[s.refund.ticket] {
		w.fault(o, unconfirmed, "%d are sent under %s", s.refund.amount, s.refund.ticket)
	}
}

// warnsOfRepair reports whether the staff are told to look at the gateway and at their own books first.
func warnsOfRepair(text string) bool { return strings.Contains(text, "may have lost the record") }

func (t ticket) wasRebuilt() bool {
	return t.inReview() && strings.Contains(t.Detail, "a part of this ticket was lost")
}

// stillOwed reports whether the staff's own books show a refund as owed.
func (o *order) stillOwed(t ticket) bool {
	p := o.promiseOf(t.Key)
	return p != nil && !o.uncollected() && min(o.lacks(p), o.covered()) >= t.amount()
}

// mustSettleByHand reports whether a repair has left a refund that can't be sent, or is not owed as its ticket has it. The staff
// look into that only if the program tells them of the loss.
func (w *walk) mustSettleByHand(o *order, t ticket) bool {
	if w.hasLost(o.id, "outbox") {
		return t.Payload == "" || !o.stillOwed(t)
	}
	return w.lostBook(o.id) && warnsOfRepair(t.Detail) && !o.stillOwed(t)
}

// asksForPaidMoney reports whether the program takes a return for unpaid only because its book has lost rows.
func (w *walk) asksForPaidMoney(o *order, q question) bool {
	p := o.promiseOf(q.Return)
	return w.lostBook(o.id) && p != nil && min(o.lacks(p), o.covered()) == 0
}

// settleByHand is for a refund that the gateway has not made. The customer gets the owed amount in cash.
func (w *walk) settleByHand(o *order, t ticket) bool {
	w.counts.add("repair: a refund is settled by hand")
	w.onTicket(o, t, "resolve", object{"happened": false}) // it is refused unless the ticket is in doubt
	p := o.promiseOf(t.Key)
	if p != nil && !o.uncollected() && min(o.lacks(p), o.covered()) > 0 {
		w.payInCash(o, t)
		return true
	}
	return w.onTicket(o, t, "settle", object{"happened": false}) || w.onTicket(o, t, "discard", object{})
}
