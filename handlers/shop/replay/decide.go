package replay

import (
	"context"
	"fmt"
	"slices"

	"comanda/handlers/shop/inbox"
	"comanda/handlers/shop/mapping"
	"comanda/handlers/shop/order"
	"comanda/handlers/shop/source"
	"comanda/handlers/shop/triage"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// hearing is one order on its way to today's decision.
type hearing struct {
	*Today
	tx     *outbox.Tx
	story  views.Story
	event  shop.Event    // the one that decided
	source source.Config // zero for a sender without a [[source]]
	notes  []string
	netted bool // an older release stored its amount less what had gone back before the decision
}

func undecided(decision, why string) Outcome {
	return Outcome{Decision: decision, Why: why, Tickets: []string{}}
}

func (h *hearing) decide(ctx context.Context) (Outcome, error) {
	for _, e := range h.story.Events {
		if e.EventID == h.story.Order.EventID {
			h.event = e
		}
	}
	if i := slices.IndexFunc(h.Sources, func(c source.Config) bool { return c.Name == h.event.Source }); i >= 0 {
		h.source = h.Sources[i]
	}
	if h.story.AtTill() != nil { // a cashier has decided it, with the customer's limit of then
		return h.outcome(triage.Standing(*h.story.Order), triage.Inventory, "it was sold at the till", nil), nil
	}
	sale, whyNot, err := h.read(ctx)
	if err != nil || whyNot != "" {
		return undecided(None, whyNot), err
	}
	o := triage.Sale{Sale: sale}.Left()
	decision, why, err := h.credit(o, sale.Guest)
	if h.source.Trial {
		decision, why = Held, "its source is on trial"
	}
	// Most causes for asking a person are facts of that day, which no setting changes.
	if then := h.story.Order; then.CreditSource == triage.SourcePerson && (decision == Held || !h.heldBySetting()) {
		decision, why = then.Decision, "it would need attention again"
	}
	if err != nil || decision == Held {
		return undecided(Held, why), err
	}
	if h.netted {
		return h.outcome(o, decision, why, nil), nil
	}
	return h.outcome(o, decision, why, sale.Order), nil
}

// outcome is a decision on o, with today's class and rules. Its row has the amounts of whole, unless that is nil.
func (h *hearing) outcome(o *order.Order, decision, why string, whole *order.Order) Outcome {
	d := triage.Decide(o, decision == triage.Inventory)
	var ruled []string
	for _, r := range h.Rules {
		for _, key := range d.Keys() {
			if r.On == d.Name+".decided" {
				ruled = append(ruled, r.Ticket+decidedMark+key)
			}
		}
	}
	if whole != nil {
		o.Amount, o.Deposit = whole.Amount, whole.Deposit
	}
	return outcomeOf(*triage.Row(o, d, "", h.Classes), why, ruled)
}

func (h *hearing) heldBySetting() bool {
	s := h.story.Sale
	return s != nil && slices.Contains([]string{inbox.CauseUnknownCustomer, inbox.CauseNameInDoubt, inbox.CauseOverLimit, inbox.CauseTrial}, s.Cause)
}

// read makes the order from the rawest form that the file still has, or says why it would be none today.
func (h *hearing) read(ctx context.Context) (sale *mapping.Sale, whyNot string, err error) {
	stored := &mapping.Sale{Order: triage.Standing(*h.story.Order)}
	switch {
	case len(h.event.Body) == 0:
		h.notes = append(h.notes, "its body was pruned: the order is taken as it was read then")
		return stored, "", nil
	case h.story.Sale != nil:
		if then, err := mapping.Read(h.event.Body); err == nil {
			stored, h.netted = then, then.Order.Amount.Above(stored.Order.Amount)
		}
		return h.mapAgain(ctx, stored)
	}
	if stored.Order, err = order.DecodeFrom(h.event.Body, order.Sender{Prefix: triage.IDPrefix(h.event.Source)}); err != nil {
		return nil, "its body would be refused: " + err.Error(), nil
	}
	return stored, "", nil
}

// mapAgain reads the delivery that decided by today's mapping.
func (h *hearing) mapAgain(ctx context.Context, then *mapping.Sale) (sale *mapping.Sale, whyNot string, err error) {
	if h.source.Map == "" {
		return nil, "the settings no longer map its source " + h.event.Source, nil
	}
	d, batch, err := h.delivery()
	if err != nil {
		return nil, "", err
	}
	if len(d.Body) == 0 || (d.Batch != 0 && len(batch.Body) == 0) {
		h.notes = append(h.notes, "its message's body is gone: the order is taken as it was mapped then")
		return then, "", nil
	}
	m, err := h.mappingOf(h.source)
	if err != nil {
		return nil, "", err
	}
	result, err := inbox.MapAgain(ctx, &inbox.Source{Config: h.source, Mapping: m}, d, batch.Body)
	switch {
	case err != nil:
		return nil, "its message can't be mapped: " + err.Error(), ctx.Err()
	case result.Kind != mapping.Order:
		return nil, fmt.Sprintf("its message would be no paid order (%s %s)", result.Kind, result.Why), nil
	}
	sale = result.Sale
	if order.CameUnder(then.Order.OrderID, sale.Order.OrderID) {
		sale.Order.OrderID = then.Order.OrderID
	}
	if then.GivenBack.Cmp(sale.GivenBack) > 0 { // told by other deliveries
		sale.GivenBack = then.GivenBack
	}
	return sale, "", nil
}

func (h *hearing) delivery() (d, batch shop.Delivery, err error) {
	for _, told := range h.story.Told {
		if told.State == shop.DeliveryDecided {
			d = told
		}
	}
	if d.ID != 0 {
		d, err = shop.In(h.tx).Delivery(d.ID)
	}
	if err == nil && d.Batch != 0 {
		batch, err = shop.In(h.tx).Delivery(d.Batch)
	}
	return d, batch, err
}

func (t *Today) mappingOf(c source.Config) (_ *mapping.Mapping, err error) {
	if t.mappings == nil {
		t.mappings = map[string]*mapping.Mapping{}
	}
	if t.mappings[c.Name] == nil {
		t.mappings[c.Name], err = mapping.Compile(c.Rules())
	}
	return t.mappings[c.Name], err
}

// credit decides o, and gives it the book's id of its customer.
func (h *hearing) credit(o *order.Order, guest bool) (decision, why string, err error) {
	switch {
	case (h.source.Credit != nil && !*h.source.Credit && !o.Unpaid) || o.Amount.IsZero():
		return triage.Inventory, "no credit is asked for", nil
	case guest:
		return h.weigh(triage.Credit{Unknown: true}, o), "the customer is a guest", nil
	case o.CustomerID == shop.Forgotten:
		h.notes = append(h.notes, "its customer was forgotten, so credit is not checked")
		return h.story.Order.Decision, "credit is taken as it was then", nil
	case h.RemoteCredit:
		h.notes = append(h.notes, "the credit source is not asked")
		return h.story.Order.Decision, "credit is taken as it was then", nil
	}
	terms, err := shop.In(h.tx).Terms(o.CustomerID, o.Currency)
	credit := triage.Credit{Unknown: terms.Limit == "", Terms: terms}
	o.CustomerID = terms.CustomerID
	switch {
	case terms.Doubt:
		return h.weigh(credit, o), "several customers are called " + o.CustomerID, err
	case err != nil || credit.Unknown:
		return h.weigh(credit, o), fmt.Sprintf("%s has no limit in %s", o.CustomerID, o.Currency), err
	}
	balance, sum := "0", o.Rest().String()+" "+o.Currency
	if o.Unpaid && terms.Account { // today's balance would hold the order itself, and all later ones
		if balance, err = shop.In(h.tx).BalanceBefore(o.CustomerID, o.Currency, h.story.Order.Seq); err != nil {
			return "", "", err
		}
		sum += " with the balance of then, " + balance + ","
	}
	side := "above"
	if credit.OK, err = triage.WithinLimit(terms, balance, o.Rest(), o.Currency); credit.OK {
		side = "within"
	}
	return h.weigh(credit, o), fmt.Sprintf("%s is %s %s's limit of %s", sum, side, o.CustomerID, terms.Limit), err
}

// weigh applies the source's settings. Orders in comanda's own format are never held.
func (h *hearing) weigh(c triage.Credit, o *order.Order) (decision string) {
	ok, cause := inbox.Weigh(c, h.source.Unknown, o.Unpaid)
	if h.source.Map == "" {
		ok, cause = c.OK || (h.source.Unknown == inbox.UnknownAccept && c.MayBeTaken(o)), ""
	}
	switch {
	case cause != "":
		return Held
	case ok:
		return triage.Inventory
	}
	return triage.Refund
}
