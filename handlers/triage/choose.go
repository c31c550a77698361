package triage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/bojanz/currency"

	"comanda/handlers/acts"
	"comanda/handlers/classify"
	"comanda/handlers/mapping"
	"comanda/schema/book"
	"comanda/store"
)

// The choices for an order that waits for a person.
const (
	ChooseAccept  = "accept"  // as with credit: its goods are moved
	ChooseRefund  = "refund"  // as without: the rest of its money goes back
	ChooseNothing = "nothing" // it was dealt with elsewhere
)

// Choices are all of them.
func Choices() []string { return []string{ChooseAccept, ChooseRefund, ChooseNothing} }

// Choice is a person's decision on held orders.
type Choice struct {
	Orders []string
	Do     string // ChooseAccept, ChooseRefund or ChooseNothing
	Who    string
	Reason string
	Rules  *classify.Rules  // nil are those that are built in
	Seen   map[string]int64 // Chosen.Seq by order, as the person saw it; a changed order is left alone; may be nil
}

// Chosen is the result of a choice for one order.
type Chosen struct {
	OrderID  string   `json:"order_id"`
	Cause    string   `json:"cause,omitempty"`    // why it waited
	Amount   string   `json:"amount,omitempty"`   // the amount that a refund gives back
	Currency string   `json:"currency,omitempty"` // ISO 4217
	Number   string   `json:"number,omitempty"`   // the shop's
	SamePaid []string `json:"same_payment,omitempty"`
	Why      string   `json:"reason,omitempty"` // of a refusal

	Seq       int64  `json:"seq,omitempty"` // of the sale as it stands: another one when anything has happened to it
	Objection string `json:"-"`             // the same as Why, as a word; one of Objections, or ""
}

// Report is the result of a choice, or its preview.
type Report struct {
	Text    string   `json:"text"` // one sentence, with the sums
	Preview bool     `json:"preview"`
	Orders  []Chosen `json:"orders"`
	Refused []Chosen `json:"refused"` // those that can't be decided so

	Sums []currency.Amount `json:"-"` // of Orders, one a currency
}

func (c Choice) check() error {
	switch {
	case len(c.Orders) == 0:
		return acts.Problem("name at least one order")
	case len(c.Orders) > acts.MostAtOnce:
		return acts.Problem(fmt.Sprintf("name at most %d orders at once", acts.MostAtOnce))
	case !slices.Contains(Choices(), c.Do):
		return acts.Problem(fmt.Sprintf("choose %s, not %q", strings.Join(Choices(), ", "), c.Do))
	}
	return acts.CheckReason(c.Reason)
}

// Preview tells what the choice would do, and does nothing.
func (c Choice) Preview(ctx context.Context, db *store.DB) (r Report, err error) {
	if err := c.check(); err != nil {
		return r, err
	}
	var all []reading
	err = db.View(ctx, func(tx *store.Tx) (err error) {
		all, err = store.Map(tx, c.distinct(), func(id string) (reading, error) { return c.consider(tx, id) })
		return err
	})
	for i := range all {
		c.payOnce(&all[i], all[:i])
	}
	r = c.reportOf(all)
	r.Preview = true
	return r, err
}

// Carry decides the orders, on a file in one transaction: see store.DB.InTurns. One that is not to be decided so any more is
// left alone and told.
func (c Choice) Carry(ctx context.Context, db *store.DB) (r Report, err error) {
	if err := c.check(); err != nil {
		return r, err
	}
	ids := c.distinct()
	all := make([]reading, len(ids))
	err = db.InTurns(ctx, len(ids), func(tx *store.Tx, i int) (err error) {
		one := &all[i]
		*one, err = c.consider(tx, ids[i])
		c.payOnce(one, all[:i])
		if err != nil || one.Why != "" {
			return err
		}
		return one.note(c.carry(tx, one.sale, one.row))
	})
	if err != nil {
		return r, err
	}
	return c.reportOf(all), nil
}

func (c Choice) distinct() (ids []string) {
	for _, id := range c.Orders {
		if !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// The objections against a choice.
const (
	ObjectUnknown  = "unknown"   // no source told of the order
	ObjectSettled  = "settled"   // it does not wait any more
	ObjectSamePaid = "same_paid" // its payment is given back with another order
	ObjectGiven    = "given"     // the shop gives back money of it itself
	ObjectChanged  = "changed"   // it is not as the person saw it
)

// Objections are all of them.
func Objections() []string {
	return []string{ObjectUnknown, ObjectSettled, ObjectSamePaid, ObjectGiven, ObjectChanged}
}

// settled explains, by state, why an order no longer waits.
var settled = map[string]string{
	store.SaleDecided: "it was decided; act on its tickets instead",
	store.SaleClosed:  "a person closed it, and it stays so",
	store.SaleGone:    "the shop cancelled it before it was decided",
}

// refusal is why an order can't be decided so.
type refusal struct{ objection, text string }

func (r refusal) Error() string { return r.text }

// givenWith refuses to give one payment back twice.
func givenWith(order string) refusal {
	return refusal{ObjectSamePaid, "its payment is given back with the order " + order + ": choose nothing"}
}

// reading is an order as a choice has found it.
type reading struct {
	Chosen
	sale Sale
	row  store.Sale
}

// note keeps a refusal, and returns any other error.
func (r *reading) note(err error) error {
	if refused, is := errors.AsType[refusal](err); is {
		r.Why, r.Objection = refused.text, refused.objection
		return nil
	}
	return err
}

func (c Choice) consider(tx *store.Tx, id string) (r reading, err error) {
	r.Chosen, r.sale, r.row, err = c.read(tx, id)
	err = r.note(err)
	return r, err
}

// payOnce refuses an order whose payment goes back with an earlier one of the same choice.
func (c Choice) payOnce(r *reading, earlier []reading) {
	for _, e := range earlier {
		if c.Do == ChooseRefund && r.Why == "" && e.Why == "" && r.row.PaymentID != nil && e.row.PaymentID != nil && *e.row.PaymentID == *r.row.PaymentID {
			_ = r.note(givenWith(e.OrderID))
		}
	}
}

func (c Choice) reportOf(all []reading) Report {
	r := Report{Orders: []Chosen{}, Refused: []Chosen{}}
	for _, one := range all {
		if one.Why != "" {
			r.Refused = append(r.Refused, one.Chosen)
		} else {
			r.Orders = append(r.Orders, one.Chosen)
		}
	}
	c.sumUp(&r)
	return r
}

// read loads an order. Its error is a refusal if the choice is not allowed.
func (c Choice) read(tx *store.Tx, id string) (one Chosen, s Sale, row store.Sale, err error) {
	one.OrderID = id
	shown, known, err := tx.Notice(id)
	if err == nil {
		row, _, err = tx.Sale(id)
	}
	switch {
	case err != nil:
		return one, s, row, err
	case !known:
		return one, s, row, refusal{ObjectUnknown, "no shop's system told of such an order: look at the list of those that wait"}
	case c.Seen != nil && c.Seen[id] != row.Seq && c.Seen[id] != shown.Seq:
		return one, s, row, refusal{ObjectChanged, "has changed since you looked: look again"}
	case shown.State != store.SaleHeld && shown.Notice != "" && c.Do == ChooseNothing:
		one, err = noticed(tx, shown)
		return one, s, shown, err
	case row.State != store.SaleHeld:
		return one, s, row, refusal{ObjectSettled, "is not held: " + settled[shown.State]}
	}
	one.Number, one.Cause, one.Seq = row.Number, row.Cause, row.Seq
	read, err := mapping.Read(row.Sale)
	if err != nil {
		return one, s, row, err
	}
	s = Sale{Sale: read, Source: row.Source, Delivery: row.DeliveryID}
	s.Order.OrderID = id // an order whose id came back has one of its own
	unclear, err := s.CountShopRefunds(tx)
	if err != nil {
		return one, s, row, err
	}
	left := s.Left()
	one.Amount, one.Currency = left.Amount.String(), left.Currency
	if one.SamePaid, err = c.samePaid(tx, row); err != nil || c.Do != ChooseRefund {
		return one, s, row, err
	}
	if left.Unpaid { // it is declined, and no more than its deposit goes back
		one.Amount = left.Deposit.Like(left.Amount).String()
	}
	if left.Unpaid && s.Order.Deposit.IsZero() {
		return one, s, row, nil
	}
	if unclear || (left.Amount.IsZero() && !s.GivenBack.IsZero()) {
		err = refusal{ObjectGiven, "the shop has told of a refund of its own: give any rest back there, and choose nothing"}
	}
	return one, s, row, err
}

// noticed is a decided order whose notice a person has seen to. A question that asks for a choice needs its own answer.
func noticed(tx *store.Tx, shown store.Sale) (Chosen, error) {
	one := Chosen{OrderID: shown.OrderID, Number: shown.Number, Cause: shown.Notice, Seq: shown.Seq}
	st, err := tx.Statement(shown.OrderID)
	if err != nil {
		return one, err
	}
	one.Amount, one.Currency = st.Amount.Less(st.Outside).String(), st.Currency
	if len(st.Questions) > 0 && !slices.ContainsFunc(st.Questions, book.Question.MayBeSeen) {
		err = refusal{ObjectSettled, "has a question that needs its own answer, on the order's page or by `comanda order money`: " + st.Questions[0].Text}
	}
	return one, err
}

// samePaid lists the other orders with the same payment. One payment is given back once.
func (c Choice) samePaid(tx *store.Tx, row store.Sale) (others []string, err error) {
	if row.PaymentID == nil {
		return nil, nil
	}
	all, err := tx.OrdersPaidBy(*row.PaymentID)
	for _, other := range all {
		if err != nil || other == row.OrderID {
			continue
		}
		others = append(others, other)
		if c.Do != ChooseRefund || row.State != store.SaleHeld {
			continue
		}
		standing, decided, err := tx.Order(other)
		if err != nil {
			return nil, err
		}
		if decided && standing.Decision == Refund {
			return others, givenWith(other)
		}
	}
	return others, err
}

func (c Choice) carry(tx *store.Tx, s Sale, row store.Sale) error {
	action := map[string]string{ChooseAccept: "order accepted", ChooseRefund: "order refunded", ChooseNothing: "order closed"}[c.Do]
	if err := tx.Log(c.Who, action, row.OrderID, c.Reason); err != nil {
		return err
	}
	if c.Do == ChooseNothing {
		if err := tx.SeeNotices(row.OrderID); err != nil || row.State != store.SaleHeld {
			return err
		}
		return settle(tx, row, store.SaleClosed, store.DeliveryClosed)
	}
	if err := s.Record(tx, Credit{OK: c.Do == ChooseAccept, Source: SourcePerson}, c.Rules); err != nil {
		return err
	}
	return settle(tx, row, store.SaleDecided, store.DeliveryDecided)
}

// settle ends the waiting of an order, and that of the deliveries that told of it.
func settle(tx *store.Tx, row store.Sale, state, delivery string) error {
	row.State = state
	if err := tx.PutSale(row); err != nil {
		return err
	}
	return tx.SettleHeld(row.OrderID, delivery, "")
}

// sumUp puts the report into a sentence.
func (c Choice) sumUp(r *Report) {
	for _, one := range r.Orders {
		r.Sums = AddTo(r.Sums, one.Amount, one.Currency)
	}
	does := map[string]string{ChooseAccept: "this accepts %s", ChooseRefund: "this gives back the money of %s", ChooseNothing: "this closes %s, and nothing is sent for them"}[c.Do]
	orders := fmt.Sprintf("%d orders", len(r.Orders))
	if len(r.Orders) == 1 {
		orders = "1 order"
	}
	r.Text = fmt.Sprintf(does, orders)
	for i, sum := range r.Sums {
		r.Text += []string{": ", " and "}[min(i, 1)] + sum.Number() + " " + sum.CurrencyCode()
	}
	if len(r.Refused) > 0 {
		r.Text += fmt.Sprintf("; %d left alone", len(r.Refused))
	}
}

// AddTo adds an amount to sums, one a currency and in the order of their codes. An unreadable amount is left out.
func AddTo(sums []currency.Amount, number, code string) []currency.Amount {
	money, err := currency.NewAmount(number, code)
	if err != nil {
		return sums
	}
	i, has := slices.BinarySearchFunc(sums, code, func(a currency.Amount, code string) int { return cmp.Compare(a.CurrencyCode(), code) })
	if !has {
		return slices.Insert(sums, i, money)
	}
	if sum, err := sums[i].Add(money); err == nil {
		sums[i] = sum
	}
	return sums
}
