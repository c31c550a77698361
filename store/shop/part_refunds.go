package shop

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/outbox"
)

// NewPart asks for a part of an order to be given back.
type NewPart struct {
	OrderID  string
	ID       string     // the caller's: a repeat counts once
	Amount   string     // "" has it proposed from Lines and Shipping
	Lines    []PartLine // may be empty
	Shipping bool       // a proposed amount includes the shipping
	Restock  bool
	Wait     time.Duration // before anything leaves, so that it can be undone
	Who      string
	Reason   string

	Way       book.Way // how it was paid already; "" has the gateway pay it
	Reference string   // the gateway's id of that refund, if it is known
}

// PartRefusal says why a part is not given back or not undone, or why another act on an order's money is not done.
type PartRefusal struct {
	Code    string // a key for programs and translations
	SKU     string // the article that it is about, or ""
	Left    string // the amount or quantity that could still be given back, or ""
	Invalid bool   // the request is wrong whatever the order's state
	Why     string
}

func (r *PartRefusal) Error() string { return r.Why }

// PartResult is a part, with the account of its order.
type PartResult struct {
	Part      Part      `json:"refund"`
	Repeat    bool      `json:"repeat"` // it had been done before, and nothing has changed
	GivenBack GivenBack `json:"given_back"`
	Proposal  *Proposal `json:"proposal,omitempty"` // of a new part that named no amount
}

// PlanPart tells what GiveBack would do, with the order's account before it. It returns a *PartRefusal or ErrNotFound.
func (tx *Tx) PlanPart(n NewPart) (PartResult, error) {
	r, _, _, err := tx.planPart(n)
	return r, err
}

func (tx *Tx) planPart(n NewPart) (r PartResult, b *OrderBook, promised book.Return, err error) {
	b, err = tx.readDecided(n.OrderID)
	if err != nil {
		return r, b, promised, err
	}
	r.GivenBack, err = GivenBackOf(tx, b)
	if err != nil {
		return r, b, promised, err
	}
	if b.AtTill {
		return r, b, promised, errAtTill
	}
	n.Restock = n.Restock && len(n.Lines) > 0
	r.Part, r.Repeat = r.GivenBack.Part(n.ID)
	if r.Repeat && n.sameAs(r.Part) && b.paidAlike(n, r.Part) {
		return r, b, promised, nil
	}
	if b.usesID(n.ID) {
		return r, b, promised, idTaken(n.ID)
	}
	r.Proposal, err = tx.price(b, &n)
	if err != nil {
		return r, b, promised, err
	}
	promised, err = tx.planReturn(b, n)
	if err != nil {
		return r, b, promised, err
	}
	if err := tx.checkLostID(b.OrderID, promised); err != nil {
		return r, b, promised, err
	}
	r.Part = partOf(book.Promised{Return: promised, Status: outbox.StatusPending}, "")
	return r, b, promised, nil
}

// paidAlready reports whether a person says that the part's money has gone back, so that no gateway is to pay it.
func (n NewPart) paidAlready() bool { return n.Way != "" || n.Reference != "" }

// paidAlike reports whether the repeat of a part says the same of who pays it.
func (b *OrderBook) paidAlike(n NewPart, p Part) bool {
	i := slices.IndexFunc(b.Rows.Movements, func(m book.Movement) bool { return m.Teller == book.Person && m.OwnID == n.ID && m.Pays == p.Key })
	if i < 0 {
		return p.money.IsZero() || !n.paidAlready() // a part without money gets no note, whatever was said
	}
	return b.Rows.Movements[i].Way == n.Way && n.paidAlready()
}

func (b *OrderBook) usesID(id string) bool {
	return slices.ContainsFunc(b.Returns, func(r book.Promised) bool { return r.ID == id })
}

func idTaken(id string) error {
	return &PartRefusal{Code: "id_taken", Why: fmt.Sprintf("the id %q is that of another refund or act of this order: a new one needs an id of its own", id)}
}

func sameNumber[T ~string](a, b T) bool {
	x, err := money.Parse(string(a))
	if err != nil {
		return false
	}
	y, err := money.Parse(string(b))
	if err != nil {
		return false
	}
	return x.Equal(y)
}

// sameAs reports whether a request asks for what a part has given back.
func (n NewPart) sameAs(p Part) bool {
	sameAmount := n.proposes() || sameNumber(n.Amount, p.Amount)
	if !sameAmount || n.Restock != p.Restock || len(n.Lines) != len(p.Lines) {
		return false
	}
	for _, a := range p.Lines {
		if !slices.ContainsFunc(n.Lines, func(b PartLine) bool { return a.SKU == b.SKU && sameNumber(a.Quantity, b.Quantity) }) {
			return false
		}
	}
	return true
}

// typedAmount reads an amount that a person gave for an order.
func (b *OrderBook) typedAmount(text string) (money.Amount, error) {
	amount, _ := money.Parse(text) // an unreadable one is 0, and is refused as such
	amount = amount.Like(b.Amount)
	if amount.Sign() <= 0 || amount.Places() > b.Amount.Places() {
		return amount, &PartRefusal{Code: "amount", Invalid: true, Why: "the amount must be a plain number above 0, with no more decimals than " + b.Amount.String()}
	}
	return amount, nil
}

func (tx *Tx) planReturn(b *OrderBook, n NewPart) (r book.Return, err error) {
	r = book.Return{Key: outbox.Key(outbox.LedgerPartRefund, n.OrderID, n.ID), ID: n.ID, Cause: book.ForPart, Restock: n.Restock, Promise: book.Stands}
	if r.Amount, err = b.typedAmount(n.Amount); err != nil {
		return r, err
	}
	if err := tx.checkProof(b, n.Way, n.Reference, r.Amount); err != nil {
		return r, err
	}
	if besideGateway(n.Way) {
		if err := RefuseIfMoneyIsLost(tx, b.OrderID); err != nil {
			return r, err
		}
	}
	left, err := tx.leftForPart(b, n)
	if err != nil {
		return r, err
	}
	// So much of the part has come off what is left already, and must not come off twice.
	counted := b.alreadyCounted(n, r.Amount).Add(left.Less(b.Left))
	if err := b.mayPromise(r.Amount.Less(counted)); err != nil {
		return r, err
	}
	r.ToAccount = money.Min(r.Amount, b.OnCredit())
	if besideGateway(n.Way) { // it pays out what was paid off
		r.ToAccount = money.Min(r.Amount, b.Owes)
	}
	r.Lines, err = tx.planLines(b, n.Lines, n.Restock)
	return r, err
}

// mayPromise refuses a new return of an amount that the order does not have left.
func (b *OrderBook) mayPromise(amount money.Amount) error {
	o := b.Rows.Order
	switch {
	case o.Standing != book.Accepted:
		return &PartRefusal{Code: "whole", Why: "this order was refused or taken back, and its own refund gives back all that is left"}
	case o.Unpaid && b.customer == Forgotten:
		return &PartRefusal{Code: "forgotten", Why: "this order was sold on credit, and its customer was forgotten, so no account can take the amount: pay it by hand"}
	case amount.Above(b.Left):
		return &PartRefusal{Code: "too_much", Left: b.Left.String(), Why: fmt.Sprintf("only %s of %s %s is left to give back; a refund that is unfinished or rejected counts until it is undone or discarded", b.Left, b.Amount, b.Currency)}
	}
	return nil
}

// alreadyCounted is the outside refund that a part which was paid by hand will be joined with.
func (b *OrderBook) alreadyCounted(n NewPart, amount money.Amount) money.Amount {
	if besideGateway(n.Way) {
		return money.Amount{}
	}
	if n.Way == book.ByGateway && slices.ContainsFunc(b.Refunds, func(r book.Refund) bool { return r.Kind == book.Refunded && r.Free.Equal(amount) }) {
		return amount
	}
	return b.knownRefund(n.Reference)
}

// knownRefund is the amount of the outside refund with an id, as far as it pays no return.
func (b *OrderBook) knownRefund(reference string) money.Amount {
	for _, r := range b.Refunds {
		if reference != "" && r.Reference == reference {
			return r.Free
		}
	}
	return money.Amount{}
}

// GiveBack records a part refund with its tickets and its share of the customer's account. It fails as PlanPart does.
func (tx *Tx) GiveBack(n NewPart) (PartResult, error) {
	r, b, promised, err := tx.planPart(n)
	if err != nil {
		return r, err
	}
	if r.Repeat {
		return r, nil
	}
	sum, says := moneyLine(r.Part.Amount, b.Currency, n.ID)
	withReason := sum + Because(n.Reason)
	says = outbox.WithPlace(says, "reason", strings.TrimSuffix(withReason, n.Reason), n.Reason)
	reference := outbox.Remarks{Reference: n.Reference}
	says = reference.Places(says, withReason)
	if err := outbox.LogSaying(tx.outboxTx, n.Who, "order part given back", n.OrderID, withReason+reference.String(), says); err != nil {
		return r, err
	}
	if err := tx.promise(b, &promised, n.Wait); err != nil {
		return r, err
	}
	if n.paidAlready() && !promised.Money().IsZero() {
		if err := tx.payAnotherWay(n.OrderID, promised.Key, promised.Money(), MoneyAction{ID: n.ID, Way: n.Way, Reference: n.Reference, Who: n.Who}); err != nil {
			return r, err
		}
	}
	done, err := tx.partResult(n.OrderID, n.ID)
	done.Proposal = r.Proposal
	return done, err
}

// By outbox_order_id: the tickets that this transaction has added.
const sqlDelayPart = `UPDATE outbox SET due_at = $3 WHERE aggregate_id = $1 AND seq > $2`

// promise stores a person's new return, with the tickets for its money and its stock.
func (tx *Tx) promise(b *OrderBook, r *book.Return, wait time.Duration) (err error) {
	if r.Seq, err = tx.sql.Seq(); err != nil {
		return err
	}
	r.At = tx.Now()
	tx.touch(b.OrderID)
	if err := tx.insertReturns(OfOrder[book.Return]{b.OrderID, *r}); err != nil {
		return err
	}
	if r.Promise == book.Stands && !r.Money().IsZero() {
		if err := tx.payByGateway(b, *r); err != nil {
			return err
		}
	}
	if err := tx.restock(b.OrderID, *r); err != nil {
		return err
	}
	if wait <= 0 {
		return nil
	}
	due, err := outbox.EndOfWait(tx.outboxTx, wait.Milliseconds())
	if err != nil {
		return err
	}
	_, err = tx.sql.Exec(sqlDelayPart, b.OrderID, r.Seq, due)
	return err
}

func (tx *Tx) partResult(orderID, id string) (r PartResult, err error) {
	if err := tx.followTouched(); err != nil {
		return r, err
	}
	r.GivenBack, err = tx.GivenBackOf(orderID)
	if err != nil {
		return r, err
	}
	part, found := r.GivenBack.Part(id)
	if !found {
		return r, outbox.ErrNotFound
	}
	r.Part = part
	return r, nil
}

func (tx *Tx) payByGateway(b *OrderBook, r book.Return) error {
	if err := tx.checkLostID(b.OrderID, r); err != nil {
		return err
	}
	sale, err := tx.saleRefs(b.OrderID)
	if err != nil {
		return err
	}
	payload, _ := json.Marshal(struct {
		Amount   json.Number       `json:"amount"`
		Currency string            `json:"currency"`
		Refs     map[string]string `json:"refs,omitempty"`
	}{json.Number(r.Money().Like(b.Amount).String()), b.Currency, sale.Refs})
	added, err := tx.InsertTickets(outbox.NewTicket{AggregateID: b.OrderID, EffectType: outbox.TicketPartRefund, Payload: string(payload), Key: r.Key})
	if err != nil {
		return err
	}
	if added == 0 {
		return &PartRefusal{Code: "id_taken", Why: fmt.Sprintf("another ticket has the key %q: take another id", r.Key)}
	}
	return nil
}
