package model

import (
	"slices"
	"strconv"

	"comanda/schema/book"
	"comanda/schema/money"
)

const orderID = "O"

// store writes an order's facts as store/shop does.
type store struct {
	facts book.Facts
	seq   int64

	clockOff int64 // comanda's clock, less the true time
	boots    int
	bootedAt int64

	held bool // the order has another order's payment

	stated book.Statement
	fresh  bool // stated is of the present facts

	told []told
	run  []arrival // the reports since the last send or failure, or a person's word about a report
}

// arrival is a report, and when it was booked.
type arrival struct {
	report *report
	moment
}

func (s *store) emptied() store {
	f := s.facts
	return store{told: s.told[:0], run: s.run[:0], facts: book.Facts{Returns: f.Returns[:0], Movements: f.Movements[:0], Remarks: f.Remarks[:0], Tickets: f.Tickets[:0], Dates: f.Dates[:0]}}
}

func amountOf(n int) money.Amount { return money.Whole(int64(n)) }

func whole(a money.Amount) int {
	n, err := strconv.Atoi(a.String())
	if err != nil {
		panic("the book has made a fraction of whole amounts: " + a.String())
	}
	return n
}

func (w *world) openOrder() {
	w.facts.Order = book.Order{ID: orderID, Currency: "JPY", Amount: amountOf(w.total), Standing: book.Accepted, RealRefunds: true}
	if w.byLine {
		w.sellArticles()
	}
	if w.refused {
		w.facts.Order.Standing = book.Refused
		w.tell("The order is refused, so %v promises all %d.", w.addReturn(w.total, book.ForRefusal, nil), w.total)
	}
}

// rowsAtOnce is the room for the rows of one report between two sequence numbers, so that reports can change places.
const rowsAtOnce = 100

// moment begins a change of the facts.
func (w *world) moment() moment {
	w.seq += rowsAtOnce
	return moment{seq: w.seq, at: w.now + w.clockOff, uptime: w.uptime(), truly: w.now}
}

// statement is the book's word on the present facts. Every statement that is worked out is judged.
func (w *world) statement() *book.Statement {
	if !w.fresh {
		w.stated, w.fresh = book.State(w.facts), true
		w.judgeStatement(&w.stated)
	}
	return &w.stated
}

func (w *world) addReturn(amount int, cause book.Cause, completes *promise) *promise {
	at := w.moment()
	r := &promise{key: string(rune('A' + len(w.promises))), amount: amount, seq: at.seq, index: len(w.promises)}
	row := book.Return{Key: r.key, ID: r.key, Cause: cause, Amount: amountOf(amount), Promise: book.Stands, At: at.at, Seq: at.seq}
	if cause == book.ForPart {
		r.goods = w.goodsFor(amount)
		row.Lines = r.goods.lines()
	}
	r.first = r
	if completes != nil {
		r.first, row.Completes = completes.first, completes.key
	}
	w.promises = append(w.promises, r)
	w.facts.Returns = append(w.facts.Returns, row)
	w.facts.Tickets = append(w.facts.Tickets, book.Ticket{ID: int64(len(w.promises)), Key: r.key, Status: "pending"})
	w.fresh = false
	return r
}

func (w *world) ticket(r *promise) book.Ticket { return w.facts.Tickets[r.index] }

func (w *world) setTicket(r *promise, status string, unknown bool) {
	t := &w.facts.Tickets[r.index]
	t.Status, t.Unknown, w.fresh = status, unknown, false
}

func (w *world) addMovement(m book.Movement, at moment) {
	m.OrderID, m.Seq, m.KnownAt = orderID, at.seq, at.at
	m.Known = at.uptime
	w.facts.Movements, w.fresh = append(w.facts.Movements, m), false
}

func (w *world) remark(r book.Remark) {
	at := w.moment()
	r.Seq, r.At = at.seq, at.at
	w.facts.Remarks, w.fresh = append(w.facts.Remarks, r), false
}

// bookReport adds what a report says beyond the known facts, and returns those rows.
func (w *world) bookReport(r *report, at moment) (fresh []row) {
	if r.complete && r.changedAt != 0 {
		w.bookListed(r, at)
	}
	for _, one := range r.rows {
		m := w.movementOf(one)
		if w.isKnown(m) {
			continue
		}
		at.seq++
		w.addMovement(m, at)
		fresh = append(fresh, one)
	}
	return fresh
}

func (w *world) movementOf(r row) book.Movement {
	m := book.Movement{Kind: book.Refunded, Teller: r.teller, State: r.state, Amount: strconv.Itoa(r.amount), At: r.date, GatewayID: r.gatewayID, Key: r.wireKey, Lines: r.goods.lines()}
	if r.wireKey != "" {
		m.Pays = r.of.ticket.key
	}
	if r.state != book.Reported {
		m.Way = book.ByGateway
	}
	if r.teller == book.Gateway {
		m.Source, m.Keyless, m.Listed = "gateway", w.keyless && !w.throughShop, r.listed
		if r.of.way == byDispute {
			m.Kind = book.Chargeback
		}
		return m
	}
	m.Source, m.Original = "shop", w.plugIn == copiesNothing
	if r.isSum {
		m.Kind = book.Sum
	} else {
		m.OwnID = r.record.id
	}
	return m
}

// isKnown reports whether a row says nothing new. A sum is new if it differs from the last one.
func (w *world) isKnown(m book.Movement) bool {
	adds := func(known, fresh string) bool { return fresh != "" && fresh != known }
	for i := len(w.facts.Movements) - 1; i >= 0; i-- {
		known := &w.facts.Movements[i]
		if known.Kind != m.Kind || known.Teller != m.Teller {
			continue
		}
		if m.Kind == book.Sum {
			return known.Amount == m.Amount
		}
		addsName := adds(known.Key, m.Key) || adds(known.GatewayID, m.GatewayID) || adds(known.OwnID, m.OwnID)
		addsState := m.State != known.State && m.State != book.Reported
		if !addsName && !addsState {
			return true
		}
	}
	return m.Kind == book.Sum && m.Amount == "0"
}

// bookListed notes which records a complete report has, unless the newest such remark says the same.
func (w *world) bookListed(r *report, at moment) {
	listed := book.Remark{Seq: at.seq, Says: book.Listed, Word: "shop", At: r.changedAt}
	for _, one := range r.rows {
		listed.Names = append(listed.Names, one.record.id)
	}
	var newest book.Remark
	var tied bool // the two newest are of one second
	for _, known := range w.facts.Remarks {
		if known.Says != book.Listed {
			continue
		}
		if known.At >= listed.At && slices.Equal(known.Names, listed.Names) {
			return
		}
		if known.At >= newest.At {
			newest, tied = known, known.At == newest.At
		}
	}
	if tied || !slices.Equal(newest.Names, listed.Names) {
		w.facts.Remarks, w.fresh = append(w.facts.Remarks, listed), false
	}
}

// endRun ends the stretch within which reports may change places.
func (w *world) endRun() { w.run = w.run[:0] }

// hold has the order's payment turn out to be that of another order.
func (w *world) hold(s step) bool {
	if w.held || s.how%3 != 0 {
		return false
	}
	w.held, w.ordinary = true, false
	w.tell("The order's payment turns out to be that of another order.")
	w.remark(book.Remark{Says: book.Held, Word: string(book.SamePayment), Names: []string{"another"}})
	return true
}
