package mapping

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"comanda/handlers/shop/order"
	"comanda/schema/book"
	"comanda/schema/money"
)

// The fields in which an order and gone tell of money.
const reportFields = "refunds refunds_complete updated_at payment_names stock_out dispute"

const maxPaymentNames = 20

// report reads what an order or gone says of its money. code is the currency of refunds that name none, and givenBack the
// vendor's own sum of them. counted is all that has gone back or is on its way, in that currency.
func (r *reader) report(payment, code string, givenBack money.Amount) (report *book.Report, counted money.Amount) {
	report = &book.Report{Payments: r.paymentNames(payment), At: r.millis("updated_at")}
	report.Complete = r.flag("refunds_complete", true) && r.fields["refunds"] != nil
	report.Dispute = r.dispute(code)
	var named, nameless money.Amount
	var unclear []book.Movement
	var refunds []book.Movement
	refunds, report.EndDispute = r.refunds(code)
	for _, m := range refunds {
		amount, counts := counting(m, code)
		switch {
		case m.OwnID != "" || m.GatewayID != "" || m.Key != "":
			report.Movements, named = append(report.Movements, m), named.Add(amount)
		case counts:
			nameless = nameless.Add(amount)
		case m.State != book.Failed:
			unclear = append(unclear, sumOf(m.Amount, m.Currency))
		}
	}
	counted = named.Add(nameless)
	if givenBack.Above(counted) {
		counted = givenBack
	}
	if counted.Above(named) { // a sum is the total of all refunds, and those with an id take its place up to their amount
		report.Movements = append(report.Movements, sumOf(counted.String(), code))
	} else if r.fields["given_back"] != nil || r.fields["given_back_minor"] != nil {
		report.NamedSum = &named
	}
	report.Movements = append(report.Movements, unclear...)
	return report, counted
}

// dispute reads how a dispute stands, at a shop that gives it no id; nil if the mapping does not say.
func (r *reader) dispute(code string) (m *book.Movement) {
	if r.fields["dispute"] == nil {
		return nil
	}
	r.within("dispute", r.fields["dispute"], "is amount amount_minor", func(d *reader) {
		m = &book.Movement{Kind: book.Chargeback, Teller: book.Shop, Way: book.ByGateway, State: cmp.Or(d.progress(), book.Pending)}
		m.Amount, m.Currency = d.refunded(code)
	})
	return m
}

func sumOf(amount, code string) book.Movement {
	return book.Movement{Kind: book.Sum, Teller: book.Shop, State: book.Reported, Amount: amount, Currency: code}
}

// paymentNames are a payment's id and the other names that the mapping gives it, each once. Null and "" are no name.
func (r *reader) paymentNames(payment string) (names []string) {
	if payment != "" {
		names = append(names, payment)
	}
	for i, v := range r.list("payment_names", maxPaymentNames) {
		name, err := wordOf(v)
		r.wrong(fmt.Sprintf("payment_names[%d]", i), err)
		if name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// optionalMoney reads an amount that may be missing, in major or in minor units.
func (r *reader) optionalMoney(field, code string) (a money.Amount, given bool) {
	if r.fields[field] != nil && r.fields[field+"_minor"] != nil {
		r.note(fmt.Errorf("%s and %[1]s_minor are both there: give the one that the vendor sends", field))
	}
	if r.fields[field] == nil {
		field += "_minor"
	}
	v := r.fields[field]
	if v == nil {
		return a, false
	}
	if v == 0 { // jq's own, of `.deposit // 0`
		v = "0"
	}
	return r.money(field, v, code), true
}

// deposit reads the part of an order that is paid, or the part that is not. Either one says whether it is on credit.
func (r *reader) deposit(o *order.Order) {
	deposit, hasDeposit := r.optionalMoney("deposit", o.Currency)
	outstanding, hasOutstanding := r.optionalMoney("outstanding", o.Currency)
	switch {
	case hasDeposit && hasOutstanding:
		r.note(errors.New("deposit and outstanding are both there: give the one that the vendor sends"))
	case !hasDeposit && !hasOutstanding, len(r.faults) > 0: // a wrong amount is no measure
	case deposit.Above(o.Amount):
		r.note(fmt.Errorf("deposit is %s, more than the amount of %s", deposit, o.Amount))
	case outstanding.Above(o.Amount):
		r.note(fmt.Errorf("outstanding is %s, more than the amount of %s", outstanding, o.Amount))
	default:
		if hasOutstanding {
			deposit = o.Amount.Sub(outstanding)
		}
		if o.Unpaid = o.Amount.Above(deposit); o.Unpaid && !deposit.IsZero() {
			o.Deposit = deposit
		}
	}
}
