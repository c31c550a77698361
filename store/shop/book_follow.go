package shop

import (
	"errors"
	"slices"

	"comanda/schema/book"
	"comanda/store/db"
	"comanda/store/outbox"
)

// Whatever changes an order's book touches the order. Before the transaction ends, follow draws all consequences from its
// statement, so no kill comes between a report and the ticket that it stops.

func (tx *Tx) touch(orderIDs ...string) {
	for _, id := range orderIDs {
		tx.preloading().invalidate(id)
		if id != "" && !slices.Contains(tx.touched, id) {
			tx.touched = append(tx.touched, id)
		}
	}
}

// NoBook reports whether an error only says that an order has no statement. The gate stops the refunds of an unreadable one.
func NoBook(err error) bool {
	return errors.Is(err, outbox.ErrNotFound) || errors.Is(err, ErrUnreadable)
}

// followBatchSize bounds the books that are in memory at once.
const followBatchSize = 64

// followTouched follows the touched orders, and those that doing so touches.
func (tx *Tx) followTouched() error {
	for len(tx.touched) > 0 {
		orders := slices.Clone(tx.touched[:min(len(tx.touched), followBatchSize)])
		if err := tx.inBatch(preload{orders: orders}, func() error { return tx.followNext(len(orders)) }); err != nil {
			return err
		}
	}
	return nil
}

// followed collects the writes that nearly every followed order needs and no step reads, for one statement each.
type followed struct {
	rechecks map[string]int64 // by order: the movement that names its round
	changed  []string
}

// followNext follows up to n of the touched orders.
func (tx *Tx) followNext(n int) error {
	done := followed{rechecks: map[string]int64{}}
	for i := 0; i < n && len(tx.touched) > 0; i++ {
		id := tx.touched[0]
		tx.touched = tx.touched[1:]
		err := tx.follow(id, &done)
		if NoBook(err) {
			continue
		}
		if err != nil {
			return err
		}
	}
	if err := tx.beginRechecks(done.rechecks, firstRecheck); err != nil {
		return err
	}
	return tx.ordersChanged(done.changed)
}

func (tx *Tx) follow(orderID string, done *followed) error {
	if err := tx.meetDifferencesOf(orderID); err != nil {
		return err
	}
	b, err := OpenBook(tx, orderID)
	if err != nil {
		return err
	}
	newest, canFail := b.newestStanding()
	if canFail {
		done.rechecks[orderID] = max(done.rechecks[orderID], newest.Seq)
	}
	if b.Rows.Order.Standing == book.Undecided {
		if err := tx.followSale(b); err != nil {
			return err
		}
		return tx.indexQuestions(b)
	}
	if slices.ContainsFunc(b.Rows.Remarks, func(r book.Remark) bool { return r.Says == book.Closed }) {
		if err := tx.closeAgain(orderID); err != nil {
			return err
		}
		if b, err = OpenBook(tx, orderID); err != nil {
			return err
		}
	}
	if slices.ContainsFunc(b.Returns, func(r book.Promised) bool { return r.Status == outbox.StatusPending && b.Gate(r.Key) != nil }) {
		if err := outbox.PresumeSentOf(tx.outboxTx, orderID); err != nil { // before any ticket is taken for unsent
			return err
		}
		if b, err = ReadBook(tx, orderID); err != nil {
			return err
		}
	}
	b, err = tx.dropNeverPaid(b)
	if err != nil {
		return err
	}
	for _, step := range []func(*OrderBook) error{tx.leaveLines, tx.followHandPayments, tx.restockAwaited, tx.followStock, tx.parkRefunds, tx.stopGoods, tx.followDebt, tx.handOn, tx.indexQuestions} {
		if err := step(b); err != nil {
			return err
		}
	}
	done.changed = append(done.changed, orderID)
	return nil
}

// CauseGivenBack is why a sale waits of which money has gone back.
const CauseGivenBack = "given back"

const sqlSaleWaitsAgain = `UPDATE deliveries SET state = 'held', reason = $2 WHERE id = $1 AND state = 'gone'`

// followSale ends the waiting of a sale that is cancelled or whose money is back, and has it wait again if that refund fails.
func (tx *Tx) followSale(b *OrderBook) error {
	if b.outlined { // it has no articles to decide, so a person is only told
		return nil
	}
	closes := b.saleState == SaleHeld && b.Stopped
	reopens := b.saleState == SaleGone && !b.Stopped && slices.ContainsFunc(b.Refunds, func(r book.Refund) bool { return !r.Counts && !r.Carried })
	if !closes && !reopens {
		return nil
	}
	s, _, err := tx.Sale(b.OrderID)
	if err != nil {
		return err
	}
	if closes {
		s.State, s.Cause = SaleGone, "refunded"
		if b.Cancelled {
			s.Cause = "cancelled"
		}
		err = tx.SettleHeld(s.OrderID, DeliveryGone, "cancelled before it was decided")
	} else {
		s.State, s.Cause = SaleHeld, CauseGivenBack
		_, err = tx.sql.Exec(sqlSaleWaitsAgain, s.DeliveryID, s.Cause)
	}
	if err != nil {
		return err
	}
	return tx.PutSale(s)
}

const sqlSetParked = `UPDATE returns SET parked = CASE WHEN $3 THEN 1 ELSE 0 END WHERE order_id = $1 AND effect_key = $2`

// parkRefunds sends the waiting refunds to review that the gate would refuse, and brings them back once it would not.
func (tx *Tx) parkRefunds(b *OrderBook) error {
	for _, r := range b.Returns {
		was := b.parked[r.Key]
		if !was && r.Status != outbox.StatusPending {
			continue
		}
		parked, err := tx.followGate(b, r)
		if err != nil {
			return err
		}
		if parked == was {
			continue
		}
		if _, err := tx.sql.Exec(sqlSetParked, b.OrderID, r.Key, parked); err != nil {
			return err
		}
	}
	return nil
}

// followGate moves a refund that is pending, or that a question has parked. It reports whether a question holds it now.
func (tx *Tx) followGate(b *OrderBook, r book.Promised) (parked bool, err error) {
	q := b.Gate(r.Key)
	switch {
	case r.Status == outbox.StatusPending && q != nil && db.WithGate:
		return outbox.ParkUnbegun(tx.outboxTx, r.TicketID, asParked(b.whyAsked(r, *q)))
	case r.Status != outbox.StatusReview || b.inDoubt(r.Key): // a send in doubt keeps it in review, whatever the gate says
		return false, nil
	case q != nil:
		return true, outbox.Reword(tx.outboxTx, r.TicketID, asParked(b.whyAsked(r, *q)))
	}
	return false, outbox.Unpark(tx.outboxTx, r.TicketID)
}

// inDoubt reports whether a send of a return's ticket may have made the refund.
func (b *OrderBook) inDoubt(key string) bool {
	return slices.ContainsFunc(b.Rows.Tickets, func(t book.Ticket) bool { return t.Key == key && t.Unknown })
}

// isInCode leaves out the tickets of the settings' effects, whose type is their target's name. A shop's "refunded" is no
// reason to hold back the receipt of that very refund.
const isInCode = `+effect_type NOT IN (SELECT name FROM targets)`

// By outbox_order_id and remarks_order. The gate stops no movement that follows the shop, and an optimistic transaction does not know its id.
const sqlWaitingGoods = `SELECT ` + outbox.TicketColumns + ` FROM outbox WHERE aggregate_id = $1 AND +status = 'pending' AND NOT ` + outbox.IsRefundType + `
	AND +effect_type <> '` + outbox.Record + `' AND ` + isInCode + `
	AND NOT EXISTS (` + sqlHasFollowed + ` AND effect_key = outbox.idempotency_key)`

// stopGoods ends the waiting tickets of goods that the gate would refuse. They are dead: a person discards them, or sends
// them after all.
func (tx *Tx) stopGoods(b *OrderBook) error {
	articleIsBack := slices.ContainsFunc(b.Articles, func(a book.Article) bool { return a.Back.Above(a.PutBack) })
	othersTell := slices.ContainsFunc(b.Rows.Movements, func(m book.Movement) bool { return m.Teller != book.Comanda && m.Kind != book.Payment })
	mayStop := b.Stopped || b.hasRemarks || articleIsBack || othersTell
	if !mayStop {
		return nil
	}
	waiting, err := db.Collect(tx.sql, sqlWaitingGoods, []any{b.OrderID}, outbox.ScanTicket)
	if err != nil {
		return err
	}
	someStopped := false
	for _, t := range waiting {
		stop, err := tx.stopOfGoods(b, t)
		if err != nil {
			return err
		}
		if stop.Ground == "" {
			continue
		}
		stopped, err := tx.stopTicket(t, asStopped(whyStopped(stop)))
		if err != nil {
			return err
		}
		someStopped = someStopped || stopped
	}
	if !someStopped {
		return nil
	}
	return tx.goodsStopped(b)
}

// goodsStopped tells a person of stopped goods, unless a cancellation does.
func (tx *Tx) goodsStopped(b *OrderBook) error {
	if b.Stopped && !b.Cancelled && !slices.ContainsFunc(b.Questions, func(q book.Question) bool { return q.Topic == book.AskStopped }) {
		if err := tx.Remark(b.OrderID, book.Remark{Says: book.Ask, Word: string(book.AskStopped)}); err != nil {
			return err
		}
	}
	return tx.lineEnded(b.OrderID)
}

// stopTicket makes a ticket dead if it can't have had an effect, and its announcements with it.
func (tx *Tx) stopTicket(t outbox.Ticket, why outbox.Reason) (bool, error) {
	return outbox.StopUnbegun(tx.outboxTx, t, stageDecided, why)
}
