package shop

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/db"
	"comanda/store/outbox"
)

// Money has arrived since a restore if a report has one of its names. A person who notes it by hand gives it a new id, and
// an equal amount proves nothing. So once this file has as many new notes of an amount as the restore had lost, a person decides.

var errEqualSince = fmt.Errorf("%w: the same amount has been noted since the restore. If that is this money, dismiss the difference. "+
	"If it is other money, note this one by hand, and then dismiss the difference", ErrCannotEnter)

// EnterAgain notes the money of an open difference in this file, and closes the difference. It sends no money. entered is
// false if that money has arrived since, or the difference is closed already. It may return ErrCannotEnter.
func (tx *Tx) EnterAgain(difference int64, who string) (entered bool, err error) {
	d, isOpen, err := tx.DifferenceByID(difference)
	if err != nil {
		return false, err
	}
	if !isOpen {
		return false, nil
	}
	if d.Kind != outbox.OfMovement {
		return false, fmt.Errorf("%w: it is no refund, payment or charge", ErrCannotEnter)
	}
	known, err := KnownOf[KnownMovement](d)
	if err != nil {
		return false, err
	}
	if !known.CanEnter() && known.InDoubt {
		return false, fmt.Errorf("%w: ask the gateway whether this refund was made, note it on its order if so, and dismiss the difference", ErrCannotEnter)
	}
	if !known.CanEnter() {
		return false, fmt.Errorf("%w: dismiss a return at the till or the correction of a charge, and then book it again where it was made", ErrCannotEnter)
	}
	if known.Entry != nil {
		return tx.enterOnAccount(d, known, who)
	}
	return tx.enterInBook(d, known, who)
}

func (tx *Tx) enterInBook(d outbox.Difference, known KnownMovement, who string) (entered bool, err error) {
	b, err := OpenBook(tx, d.Subject)
	if errors.Is(err, outbox.ErrNotFound) {
		return false, fmt.Errorf("%w yet: the order %q has not arrived again", ErrCannotEnter, d.Subject)
	}
	if err != nil {
		return false, err
	}
	if known.Struck {
		return true, tx.strikeAgain(b, d, known, who)
	}
	entered = !known.IsAmong(b.Rows.Movements)
	if entered {
		enter := tx.bookKnown
		if known.Promised != nil {
			enter = tx.promiseAgain
		}
		if err := enter(b, d, known); err != nil {
			return false, err
		}
		if err := outbox.LogAs(tx.outboxTx, who, outbox.LogEnteredAgain, d.Subject, known.Amount+" "+known.Currency); err != nil {
			return false, err
		}
		if err := tx.endTicketIfPaid(b.OrderID, known.Pays, who); err != nil {
			return false, err
		}
	}
	if err := tx.closeDifference(d); err != nil {
		return false, err
	}
	return entered, tx.followTouched()
}

// strikeAgain repeats a lost strike. The difference would be closed if the book had it.
func (tx *Tx) strikeAgain(b *OrderBook, d outbox.Difference, known KnownMovement, who string) error {
	r, found := b.refundOf(known)
	if !found {
		return fmt.Errorf("%w yet: the record that was struck has not arrived again", ErrCannotEnter)
	}
	_, err := tx.DoMoney(MoneyAction{OrderID: b.OrderID, ID: "restored " + Digits(d.ID), Do: book.ActStrike, Refund: r.ID, Who: who})
	if refusal, isRefused := errors.AsType[*PartRefusal](err); isRefused {
		return fmt.Errorf("%w: %s", ErrCannotEnter, refusal.Why)
	}
	return err
}

func (b *OrderBook) isNotedSince(d outbox.Difference, known KnownMovement) bool {
	notes := 0
	for _, m := range b.Rows.Movements {
		isNewNote := m.Teller == book.Person && m.Kind == book.Refunded && m.Seq > d.ID
		if isNewNote && (KnownMovement{Teller: m.Teller, Amount: m.Amount}).Likeness() == known.Likeness() {
			notes++
		}
	}
	return notes >= max(known.Equals, 1)
}

// bookKnown adds the movement to the order's book. It moves no stock.
func (tx *Tx) bookKnown(b *OrderBook, d outbox.Difference, known KnownMovement) (err error) {
	if b.isNotedSince(d, known) {
		return errEqualSince
	}
	if slices.ContainsFunc(b.Rows.Movements, known.hasLostIDTo) { // under its old names it would pass for that refund
		known.OwnID, known.Key, known.Pays = "restored "+Digits(d.ID), "", ""
	}
	m := book.Movement{OrderID: b.OrderID, Payment: b.payment, Kind: known.Kind, Teller: known.Teller, Source: known.Source, Way: known.Way,
		State: known.State, Amount: known.Amount, Currency: known.Currency, At: known.At, Known: tx.uptime(),
		Key: known.Key, GatewayID: known.GatewayID, OwnID: known.OwnID, Pays: known.Pays, Lines: slices.Clone(known.Lines)}
	for i := range m.Lines {
		m.Lines[i].PutBack = money.Amount{}
	}
	if m.Teller == book.Comanda { // this file has not sent it, so it counts as when the gateway tells of it
		m.Teller = book.Gateway
	}
	if m.Teller == book.Gateway {
		if err := tx.tellTicketOf(b, &m); err != nil {
			return err
		}
	}
	m.Seq, err = tx.sql.Seq()
	if err != nil {
		return err
	}
	if err := tx.storeMovements([]book.Movement{m}); err != nil {
		return err
	}
	// The replaced file may have had the shop record this note. If the shop lacks it, a person is asked in place of a ticket.
	if m.Teller == book.Person && m.Way.ByHand() && m.Key != "" {
		if err := tx.askToRecord(m); err != nil {
			return err
		}
	}
	tx.touch(b.OrderID)
	return tx.touchPaidBy(b.payment)
}

const sqlAdoptWireKey = `UPDATE outbox SET wire_key = $2 WHERE id = $1 AND wire_key IS NULL`

// tellTicketOf gives the news of a lost refund to its ticket, which then is done, or has failed and waits for a person. If the
// book lacks its return, the refund pays none.
func (tx *Tx) tellTicketOf(b *OrderBook, m *book.Movement) error {
	m.Says = string(m.State) + ", as the file that a restore replaced had heard"
	r, found := b.Return(m.Pays)
	if !found || !sameNumber(m.Amount, r.Money().String()) {
		m.Pays = ""
		if m.State == book.Failed { // the news is kept, so that a later ticket knows that this key is spent
			return tx.hearOf(*m)
		}
		return nil
	}
	isPaidUnderOtherKey := slices.ContainsFunc(b.Rows.Movements, func(other book.Movement) bool {
		refund, _ := b.Refund(other.Seq)
		return other.Teller != book.Person && other.Pays == r.Key && other.Key != m.Key && refund.Counts
	})
	if isPaidUnderOtherKey { // the ticket has had its last news, and an earlier failure must not reopen it
		return nil
	}
	if IsOpen(r) && m.Key != "" { // news finds a ticket by the key that it was sent under
		if err := tx.sql.Do(sqlAdoptWireKey, r.TicketID, m.Key); err != nil {
			return err
		}
	}
	return tx.hearOf(*m)
}

// endTicketIfPaid ends the ticket in review of a return that entered money has paid in full.
func (tx *Tx) endTicketIfPaid(orderID, key, who string) error {
	b, err := ReadBook(tx, orderID)
	if err != nil {
		return err
	}
	r, found := b.Return(key)
	isPaid := found && !r.Money().Above(b.Settled(key))
	if !isPaid || r.Status != outbox.StatusReview || r.InDoubt() {
		return nil
	}
	return tx.endTicketOf(orderID, key, who)
}

func (tx *Tx) enterOnAccount(d outbox.Difference, known KnownMovement, who string) (entered bool, err error) {
	hasEqual, err := tx.isOnAccountSince(d, known)
	if err != nil {
		return false, err
	}
	if hasEqual {
		return false, errEqualSince
	}
	entered, err = tx.noteKnownEntry(*known.Entry, who)
	if err != nil {
		return false, err
	}
	_, err = outbox.CloseDifference(tx.outboxTx, d.ID)
	return entered, err
}

func (tx *Tx) isOnAccountSince(d outbox.Difference, known KnownMovement) (bool, error) {
	since, err := db.Collect(tx.sql, sqlEntriesSince, []any{d.Subject, known.Currency, d.ID}, scanEntry)
	equals := slices.DeleteFunc(since, func(e Entry) bool { return e.NotedID() == "" || likenessOf(e) != known.Likeness() })
	return len(equals) >= max(known.Equals, 1), err
}

func (tx *Tx) noteKnownEntry(was Entry, who string) (added bool, err error) {
	var e Entry
	if was.TakesBack != "" {
		e, added, err = ReversePayment(tx, was.CustomerID, was.TakesBack, was.Note, who)
	} else {
		e, added, err = tx.NoteEntry(was.NotedID(), Entry{Kind: was.Kind, CustomerID: was.CustomerID, OrderID: was.OrderID,
			Amount: strings.TrimPrefix(was.Amount, "-"), Currency: was.Currency, Note: was.Note, Who: who})
	}
	if errors.Is(err, ErrNotOwed) || errors.Is(err, ErrEntryReused) || errors.Is(err, ErrNoPayment) {
		return false, fmt.Errorf("%w: %w", ErrCannotEnter, err)
	}
	if err != nil {
		return false, err
	}
	if !added {
		return false, nil
	}
	return true, outbox.LogAs(tx.outboxTx, who, outbox.LogEnteredAgain, "entry "+Digits(e.Seq), strings.TrimPrefix(e.Amount, "-")+" "+e.Currency)
}
