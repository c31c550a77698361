package mapping

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"comanda/handlers/shop/order"
	"comanda/schema/book"
	"comanda/schema/money"
)

// The fields of an entry of refunds, and of its lines.
const (
	refundFields     = "id gateway_id key is amount amount_minor currency at line_items payment chargeback ends_dispute keyless"
	refundLineFields = "sku alias quantity refunded"
)

const maxRefunds = 5_000

// refunds reads the entries of the field refunds. code is the currency of those that name none, or "". endDispute is
// that of a book.Report.
func (r *reader) refunds(code string) (all []book.Movement, endDispute []string) {
	for i, v := range r.list("refunds", maxRefunds) {
		r.within(fmt.Sprintf("refunds[%d]", i), v, refundFields, func(entry *reader) {
			m := entry.refund(code)
			all = append(all, m)
			if entry.flag("ends_dispute", false) && m.OwnID != "" {
				endDispute = append(endDispute, m.OwnID)
			}
		})
	}
	return all, endDispute
}

// refund reads one entry.
func (r *reader) refund(code string) book.Movement {
	m := r.movement(code)
	m.GatewayID = r.word("gateway_id")
	is := r.progress()
	switch {
	case m.OwnID == "" && m.GatewayID != "":
		m.Teller, m.Way, m.State = book.Gateway, book.ByGateway, cmp.Or(is, book.Done)
	case is != "":
		m.Way, m.State = book.ByGateway, is
	}
	return m
}

// movement reads the fields that news and an entry of refunds share, as a shop's record.
func (r *reader) movement(code string) book.Movement {
	m := book.Movement{Kind: book.Refunded, Teller: book.Shop, State: book.Reported, At: r.millis("at"), Lines: r.refundLines(), LineAmounts: r.refundLineAmounts(),
		OwnID: r.word("id"), Key: r.word("key"), Payment: r.word("payment"), Keyless: r.flag("keyless", false)}
	if r.flag("chargeback", false) {
		m.Kind = book.Chargeback
	}
	m.Amount, m.Currency = r.refunded(code)
	return m
}

// progress reads the field is; "" if it is missing.
func (r *reader) progress() book.Progress {
	switch is := book.Progress(r.word("is")); is {
	case "", book.Done, book.Pending, book.Failed:
		return is
	}
	r.note(fmt.Errorf(`is must be "done", "pending" or "failed", or be left out, not %s`, found(r.fields["is"])))
	return ""
}

var currencyCode = regexp.MustCompile(`^[A-Z]{3}$`)

// refunded reads a refund's amount and currency. An amount that the vendor left out or wrote wrongly is "" and no fault:
// money may have gone back all the same, so the book must hear of it, and asks a person. A minus sign is left out.
func (r *reader) refunded(code string) (amount, currency string) {
	if v := r.fields["currency"]; v != nil {
		own, _ := v.(string)
		if code = strings.ToUpper(own); !currencyCode.MatchString(code) {
			return "", ""
		}
	}
	field := "amount"
	if r.fields["amount_minor"] != nil {
		field = "amount_minor"
	}
	v := positive(r.fields[field])
	switch {
	case field != "amount" && r.fields["amount"] != nil:
		r.note(errors.New("amount and amount_minor are both there: give the one that the vendor sends"))
	case v == 0: // jq's own, of `.amount // 0`
		v = "0"
	case isReckoned(v):
		_, err := exact(v)
		r.wrong(field, err)
	case v != nil && code == "":
		r.note(errors.New("amount is there and no currency: give both"))
	}
	lenient := reader{units: r.units}
	if _, known := order.Digits(code); known {
		if a := lenient.money(field, v, code); lenient.faults == nil {
			return a.String(), code
		}
	}
	return "", code
}

// counting is the amount of a refund that counts as given back in a currency.
func counting(m book.Movement, code string) (a money.Amount, counts bool) {
	a, err := money.Parse(m.Amount)
	if err != nil || a.IsZero() || m.State == book.Failed || m.Currency != code {
		return money.Amount{}, false
	}
	return a, true
}

// refundLines reads the articles that a refund names. A line without a usable SKU or quantity, such as a fee, is no
// article. A minus sign is left out.
func (r *reader) refundLines() (lines []book.Line) {
	index := map[[2]string]int{}
	for i, v := range r.list("line_items", maxLines) {
		r.within(fmt.Sprintf("line_items[%d]", i), v, refundLineFields, func(line *reader) {
			sku, noSKU := ownID("sku", line.fields["sku"], order.Sender{})
			text, err := exact(positive(line.fields["quantity"]))
			if isReckoned(line.fields["quantity"]) {
				line.wrong("quantity", err)
			}
			var l order.Line
			if l.Quantity, l.Part, err = order.ParseQuantity(text); err != nil || noSKU != nil {
				return
			}
			quantity, _ := money.Parse(l.Amount()) // its digits were counted
			article := book.Line{SKU: sku, Alias: aliasOf(v)}
			names := [2]string{sku, article.Alias}
			if _, listed := index[names]; !listed {
				index[names], lines = len(lines), append(lines, article)
			}
			lines[index[names]].Quantity = lines[index[names]].Quantity.Add(quantity)
		})
	}
	return lines
}

// refundLineAmounts reads how much of a refund is on which line. A line without a usable SKU or amount says nothing.
func (r *reader) refundLineAmounts() (all []book.LineAmount) {
	lines, _ := r.fields["line_items"].([]any) // refundLines reports any other shape
	for _, v := range lines[:min(len(lines), maxLines)] {
		fields, _ := v.(map[string]any)
		sku, err := ownID("sku", fields["sku"], order.Sender{})
		if err != nil {
			continue
		}
		text, err := exact(positive(fields["refunded"]))
		if err != nil {
			continue
		}
		amount, err := money.Parse(text)
		if err != nil {
			continue
		}
		if !amount.IsZero() { // an API client may name the pieces, and leave their amount out
			all = append(all, book.LineAmount{SKU: sku, Alias: aliasOf(v), Amount: amount})
		}
	}
	return all
}
