package shop

import (
	"slices"

	"comanda/schema/book"
	"comanda/store/outbox"
)

// StandingRefund is a refund that counts, and that a gateway may have made.
type StandingRefund struct {
	// Outgoing describes it to a gateway's client. Only one of ours has a key.
	Outgoing  outbox.Outgoing
	Amount    string
	Reference string // the gateway's id of it, or else the shop's, or ""
	Pending   bool
	Announced bool // the gateway has told of it by a webhook that still works, and so would tell of its failure
}

// canFail reports whether a refund of this order counts and may be a gateway's. A shop's mere record may be: it is often
// the copy of a refund at the dashboard.
func (b *OrderBook) canFail(r book.Refund) bool {
	standing := r.Kind == book.Refunded && r.Counts && r.OrderID == b.OrderID
	perhapsAtGateway := r.Way == book.ByGateway || r.Way == ""
	return standing && perhapsAtGateway && !b.AtTill
}

// newestStanding is the last movement by which a refund that can fail has reached its present state. A further report of
// the same state, such as an echo, is none.
func (b *OrderBook) newestStanding() (newest book.Movement, some bool) {
	for _, r := range b.Refunds {
		first := slices.IndexFunc(r.Movements, func(m book.Movement) bool { return m.State == r.State })
		if !b.canFail(r) || first < 0 {
			continue
		}
		if !some || r.Movements[first].Seq > newest.Seq {
			newest, some = r.Movements[first], true
		}
	}
	return newest, some
}

// sqlOrderRefs is SaleRefs for an order, which need have no ticket and may have only an outline.
const sqlOrderRefs = `SELECT coalesce((SELECT CASE WHEN json_valid(sale) THEN json_extract(sale, '$.refs') END FROM sales WHERE order_id = $1),
	(SELECT CASE WHEN json_valid(outline) THEN json_extract(outline, '$.refs') END FROM sales WHERE order_id = $1),
	(SELECT CASE WHEN json_valid(` + BodyText + `) THEN json_extract(` + BodyText + `, '$.refs') END
	FROM events WHERE event_id = (SELECT event_id FROM orders WHERE order_id = $1)),
	(SELECT refs FROM pruned_orders WHERE order_id = $1), '')`

// standingRefunds lists the refunds of an order that can fail. An order whose book can't be read has none.
func (tx *Tx) standingRefunds(orderID string) (all []StandingRefund, err error) {
	b, err := ReadBook(tx, orderID)
	if NoBook(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var refs string
	if _, err := tx.sql.Find(sqlOrderRefs, []any{orderID}, &refs); err != nil {
		return nil, err
	}
	for _, r := range b.Refunds {
		if !b.canFail(r) {
			continue
		}
		s := StandingRefund{Amount: r.Amount.String(), Reference: r.Reference, Pending: r.State == book.Pending}
		s.Outgoing = outbox.Outgoing{LedgerType: outbox.LedgerRefund, CreatedAt: r.At, SaleRefs: refs, WentOut: true,
			Work: outbox.Work{AggregateID: orderID, Payload: RefundPayload(s.Amount, b.Currency)}}
		if err := tx.addOurNames(&s.Outgoing, r); err != nil {
			return nil, err
		}
		if s.Announced, err = tx.announced(r); err != nil {
			return nil, err
		}
		all = append(all, s)
	}
	return all, nil
}

// By the keys of outbox, pruned_tickets and ledger.
const sqlSentAs = `SELECT coalesce((SELECT payload FROM outbox WHERE idempotency_key = $2), (SELECT refund FROM pruned_tickets WHERE order_id = $1 AND effect_key = $2), $3),
	coalesce((SELECT effect_type FROM ledger WHERE effect_key = $2), $4)`

// addOurNames adds the key, the receipt and the payload of a refund that comanda has sent. The payload may name another
// payment than the order does.
func (tx *Tx) addOurNames(o *outbox.Outgoing, r book.Refund) error {
	for _, m := range r.Movements {
		if m.Teller == book.Comanda {
			o.Key, o.Receipt, o.EffectKey = m.Key, m.GatewayID, m.Pays
		}
	}
	if o.EffectKey == "" {
		return nil
	}
	_, err := tx.sql.Find(sqlSentAs, []any{o.AggregateID, o.EffectKey, o.Payload, o.LedgerType}, &o.Payload, &o.LedgerType)
	return err
}

// announced takes no webhook on trust, since it may lack the events of refunds: it must have brought this very one. A
// shop's word is not enough, as a shop may never learn of a failure.
func (tx *Tx) announced(r book.Refund) (bool, error) {
	for _, m := range r.Movements {
		if m.Teller != book.Gateway {
			continue
		}
		source, known, err := tx.Source(m.Source)
		if err != nil {
			return false, err
		}
		if known && source.Served(tx.Now()) && !source.ReliesOnList() {
			return true, nil
		}
	}
	return false, nil
}
