package shop

import (
	"encoding/json"
	"slices"

	"comanda/schema/book"
	"comanda/store/db"
	"comanda/store/outbox"
)

// Money that goes back by hand for a web order is recorded at its shop, by a ticket of the type outbox.Record. Where no
// target can do that, a person is asked. schema/book/by_hand.go says when the shop lacks a record.

// RecordRoute begins refs.gateway of a record's ticket, and the source's name follows. Whichever gateway took the order's
// money, the record goes to the target that is its shop.
const RecordRoute = "(shop) "

// recordPayload is the payload of a record's ticket.
type recordPayload struct {
	Amount   json.Number       `json:"amount"`
	Currency string            `json:"currency"`
	Way      book.Way          `json:"way"`
	Name     string            `json:"record"`         // the Key of the person's note
	Pays     string            `json:"pays,omitempty"` // the key of the return, if the note pays all of it
	Refs     map[string]string `json:"refs"`
}

func recordOf(t outbox.Ticket) (p recordPayload) {
	_ = json.Unmarshal([]byte(t.Payload), &p) // an unreadable one names no note, so the gate stops it
	return p
}

// nameForShop gives the notes of money paid by hand their names at the order's shop, if it has one that keeps books.
func (tx *Tx) nameForShop(orderID string, notes []book.Movement) error {
	for i, note := range notes {
		if !note.Way.ByHand() {
			continue
		}
		_, keepsBooks, err := tx.shopBooksOf(orderID)
		if err != nil {
			return err
		}
		if keepsBooks {
			notes[i].Key = book.RecordName(note)
		}
	}
	return nil
}

// followHandPayments has the shop told of money paid by hand, and ends the tickets that have nothing to tell any more.
func (tx *Tx) followHandPayments(b *OrderBook) error {
	for _, paid := range b.HandPayments() {
		var err error
		switch {
		case paid.Ticket != "":
			err = tx.followRecord(b, paid)
		case paid.Lacking && !paid.Asked:
			err = tx.tellShop(b, paid.Note)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// readPaymentMethods reads the payment method of the few orders with money that went back by hand. The book decides which
// of it a shop is to record.
func (tx *Tx) readPaymentMethods(all map[string]*OrderBook, orderIDs []string) error {
	wentBackByHand := func(m book.Movement) bool { return m.Kind != book.Payment && m.Way.ByHand() }
	var wanted []string
	for _, id := range orderIDs {
		if all[id] != nil && slices.ContainsFunc(all[id].Rows.Movements, wentBackByHand) {
			wanted = append(wanted, id)
		}
	}
	if len(wanted) == 0 {
		return nil
	}
	return tx.sql.Each(sqlSaleTexts, []any{TextList(wanted)}, func(scan func(...any) error) error {
		var id, text string
		err := scan(&id, &text)
		if err != nil {
			return err
		}
		var sale vendorIDs
		_ = json.Unmarshal([]byte(text), &sale) // a pruned sale has no text
		all[id].Rows.Order.Method = sale.Refs["gateway"]
		return nil
	})
}

// By the primary key.
const sqlSaleTexts = `SELECT order_id, sale FROM sales WHERE order_id` + InTexts + ` ORDER BY order_id`

// askToRecord keeps the order's payment method with the question, because the right answer depends on it.
func (tx *Tx) askToRecord(note book.Movement) error {
	sale, err := tx.saleRefs(note.OrderID)
	if err != nil {
		return err
	}
	return tx.Remark(note.OrderID, book.Remark{Says: book.Ask, Word: string(book.AskRecord), Refund: note.Seq, Names: nonEmpty(sale.Refs["gateway"])})
}

// tellShop adds the ticket that records a note at the shop, or asks a person.
func (tx *Tx) tellShop(b *OrderBook, note book.Movement) error {
	shop, _, err := tx.shopBooksOf(b.OrderID)
	if err != nil {
		return err
	}
	canRecord, err := tx.canRecord(shop)
	if err != nil {
		return err
	}
	ownTry, err := tx.refundSentFor(note.Pays)
	if err != nil {
		return err
	}
	if !canRecord || ownTry.recorded { // a refund that has failed may still stand in the shop's books for this return
		return tx.askToRecord(note)
	}

	p := recordPayload{Amount: json.Number(note.Amount), Currency: b.Currency, Way: note.Way, Name: note.Key,
		Refs: map[string]string{"gateway": RecordRoute + shop.Source}}
	r, isReturn := b.Return(note.Pays)
	if isReturn && sameNumber(note.Amount, r.Money().String()) {
		p.Pays = r.Key
	}
	key := outbox.Key(outbox.Record, b.OrderID, note.Key)
	// The goods go with one record at most, and with none once the return's own refund has set out with them.
	hadRecord := slices.ContainsFunc(b.HandPayments(), func(other book.HandPayment) bool { return outbox.UsualKey(other.Ticket) == recordKeyOf(p.Pays) })
	if p.Pays != "" && !hadRecord && !ownTry.letter.Restocks && !ownTry.presumed {
		key = recordKeyOf(p.Pays)
	}
	payload, _ := json.Marshal(p) // a note's amount is a number
	key, _, err = outbox.InsertShopTicket(tx.outboxTx, outbox.NewTicket{AggregateID: b.OrderID, EffectType: outbox.Record, Payload: string(payload), Key: key})
	if err != nil {
		return err
	}
	return tx.Remark(b.OrderID, book.Remark{Says: book.ToRecord, Refund: note.Seq, Return: key})
}

// refundSentFor is refundSent for the ticket of a return, which may have none.
func (tx *Tx) refundSentFor(key string) (refundSent, error) {
	t, found, err := outbox.TicketByKey(tx.outboxTx, key)
	if err != nil {
		return refundSent{}, err
	}
	if !found {
		return refundSent{}, nil
	}
	return tx.refundSent(t.ID)
}

// followRecord ends a record's ticket once the shop has a record, or the money no longer counts.
func (tx *Tx) followRecord(b *OrderBook, paid book.HandPayment) error {
	t, found, err := outbox.TicketByKey(tx.outboxTx, paid.Ticket)
	if err != nil {
		return err
	}
	if !found { // it was finished, and is pruned
		return nil
	}
	if paid.Lacking {
		return tx.leaveRecordToPerson(t, paid)
	}
	// A claimed ticket meets the gate, and its end has the book followed again.
	if !slices.Contains([]string{outbox.StatusPending, outbox.StatusReview, outbox.StatusDead}, t.Status) {
		return nil
	}
	inDoubt, err := tx.HasUnknown(t.ID)
	if err != nil {
		return err
	}
	switch {
	case inDoubt && t.Status == outbox.StatusPending: // its lookup tells whether its goods are back
		return nil
	case inDoubt && paid.Recorded:
		if err := tx.CloseUnknown(t.ID); err != nil {
			return err
		}
		_, err = tx.Remember(t.ID, outbox.Record, "remote")
		return err
	}
	tx.touch(b.OrderID)
	return tx.discard(t, whyNoRecordNeeded)
}

// leaveRecordToPerson asks for a record that the shop lacks, if its ticket will not make it. Either the shop might pay it
// out, or a person has parted the record that had been taken for this money.
func (tx *Tx) leaveRecordToPerson(t outbox.Ticket, paid book.HandPayment) error {
	if t.Cause.Code != outbox.CauseNoRecord {
		return nil
	}
	if t.Status == outbox.StatusReview { // the return's goods would wait for as long as the ticket is open
		tx.touch(t.AggregateID)
		if err := tx.discard(t, t.Reason()); err != nil {
			return err
		}
	}
	if paid.Asked {
		return nil
	}
	return tx.askToRecord(paid.Note)
}

// gateRecord lets a record go only while the shop lacks it. So none goes for money that no person has noted.
func gateRecord(b *OrderBook, t outbox.Ticket) verdict {
	i := slices.IndexFunc(b.HandPayments(), func(paid book.HandPayment) bool { return paid.Ticket == t.Key })
	switch {
	case i < 0:
		return verdict{why: whyNoRecordNeeded, beyond: true}
	case !b.HandPayments()[i].Lacking:
		return verdict{why: whyNoRecordNeeded, beyond: true, book: b}
	}
	return verdict{book: b}
}

const sqlRecordReceipt = `SELECT ` + outbox.LastReceipt + ` FROM outbox WHERE id = $1`

// recordsDone books the shop's answers to records. They have its id, by which a report without our name is known too.
func (tx *Tx) recordsDone(ids ...int64) error {
	tickets, err := db.Collect(tx.sql, sqlCauses, []any{db.IDList(ids)}, outbox.ScanTicket)
	if err != nil {
		return err
	}
	for _, t := range tickets {
		if t.EffectType != outbox.Record {
			continue
		}
		tx.touch(t.AggregateID)
		var receipt string
		if _, err := tx.sql.Find(sqlRecordReceipt, []any{t.ID}, &receipt); err != nil {
			return err
		}
		shop, found, err := tx.shopBooksOf(t.AggregateID)
		if err != nil {
			return err
		}
		if !found || receipt == "" {
			continue
		}
		p := recordOf(t)
		record := book.Movement{Teller: book.Shop, Amount: p.Amount.String(), Currency: p.Currency, Key: p.Name, OwnID: receipt}
		if err := tx.Book(t.AggregateID, shop.Source, book.Report{Movements: []book.Movement{record}}); err != nil {
			return err
		}
	}
	return nil
}

// recordKeyOf is the key of the record that stands in for a return's refund, and takes its goods back to the shop.
func recordKeyOf(returnKey string) string { return outbox.Record + ":" + outbox.UsualKey(returnKey) }

// refundOf is the ticket that tells the shop of a return: its record if it has one, or else its refund. One that only
// lowers a debt has neither.
func (tx *Tx) refundOf(r book.Return) (outbox.Ticket, error) {
	t, found, err := outbox.ShopTicket(tx.outboxTx, outbox.Record, recordKeyOf(r.Key))
	if err != nil {
		return t, err
	}
	if found {
		return t, nil
	}
	t, found, err = outbox.TicketByKey(tx.outboxTx, r.Key)
	if err != nil {
		return t, err
	}
	if found && !outbox.IsRefund(t.EffectType) { // an application's ticket has the key
		return outbox.Ticket{}, nil
	}
	t.Key = r.Key // the ledger may have it all the same
	return t, nil
}

// goodsOfRecord fills in the goods of a record, and the names of the shop's records that are known to be other money.
func (tx *Tx) goodsOfRecord(g *goods, t outbox.Ticket, at stockPlaces) error {
	p := recordOf(t)
	asRefund := t
	asRefund.Key = p.Pays
	if err := tx.goodsOfRefund(g, asRefund, at); err != nil {
		return err
	}
	g.Restock = g.Restock && outbox.UsualKey(t.Key) == recordKeyOf(p.Pays)
	b, err := ReadBook(tx, t.AggregateID)
	if NoBook(err) {
		return nil
	}
	if err != nil {
		return err
	}
	sale, err := tx.saleRefs(b.OrderID)
	if err != nil {
		return err
	}
	for _, m := range b.Rows.Movements {
		switch {
		case m.Key == p.Name && m.Teller == book.Person: // only a note without a return names articles itself
			for _, l := range m.Lines {
				g.Lines = append(g.Lines, goodsLine{PartLine{SKU: l.SKU, Quantity: quantityOf(l.Quantity)}, sale.ofLine(l.SKU)})
			}
		case m.Teller == book.Shop:
			g.Known = append(g.Known, nonEmpty(m.OwnID)...)
		default:
			g.Known = append(g.Known, nonEmpty(m.Key)...)
		}
	}
	return nil
}

// recordedByHand reports whether a person may have recorded a return at the shop, and restocked its articles with that.
func (b *OrderBook) recordedByHand(key string) bool {
	mayRestock := func(m book.Movement) bool {
		linesUnknown := m.At == 0 // only the shop's list of refunds tells a record's date and its articles
		return m.Teller == book.Shop && !m.IsOurRecord() && (len(m.Lines) > 0 || linesUnknown)
	}
	return slices.ContainsFunc(b.Refunds, func(r book.Refund) bool {
		return r.Way.ByHand() && slices.Contains(r.Pays, key) && slices.ContainsFunc(r.Movements, mayRestock)
	})
}
