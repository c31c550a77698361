package mapping

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"

	"comanda/handlers/shop/order"
	"comanda/schema/book"
)

// NewsItem is a vendor's news of a refund. Every text but State may be "".
type NewsItem struct {
	OrderID  string // as comanda keeps it: with the sender's prefix
	Payment  string // the id of the refunded payment
	Refund   string // the vendor's id of the refund
	Key      string // our key of the refund
	State    string // in the vendor's own word
	Is       string `json:",omitempty"` // done, pending or failed; "" leaves it to State
	Amount   string // in major units
	Currency string // ISO 4217, upper case
	Says     string
}

// The vendors' words for the ends of a refund.
var (
	refundFailed = regexp.MustCompile(`(?i)fail|cancel|reject|declin|refus|revers|false`)
	refundDone   = regexp.MustCompile(`(?i)^(succeeded|success|completed|approved|refunded|done|refund true)$`)
)

// Outcome is "done", "failed" or "pending". A state that is not known is pending: it ends nothing.
func (n NewsItem) Outcome() string {
	switch {
	case n.Is != "":
		return n.Is
	case refundFailed.MatchString(n.State):
		return "failed"
	case refundDone.MatchString(n.State):
		return "done"
	}
	return "pending"
}

const newsFields = "order_id payment payment_names refund id key state is amount amount_minor currency at line_items chargeback capture keyless says"

// newsResult reads the argument of news. It is a gateway's word, unless it has id, which is a shop's or a till's own.
func newsResult(v any, from order.Sender, u units) (Result, error) {
	fields, isObject := v.(map[string]any)
	if !isObject {
		return Result{}, fmt.Errorf("news was given %s: give an object such as { refund: .id, state: .status }", found(v))
	}
	r := reader{fields: fields, from: from, units: u}
	r.note(known(fields, "news", newsFields))
	m, is := r.movement(""), r.progress()
	m.GatewayID = r.word("refund")
	if r.flag("capture", false) {
		m.Kind = book.Payment
	}
	n := &NewsItem{Payment: m.Payment, Refund: cmp.Or(m.GatewayID, m.OwnID), Key: m.Key, State: r.word("state"), Is: string(is),
		Amount: m.Amount, Currency: m.Currency, Says: r.says()}
	if n.State == "" {
		r.note(errors.New("news has no state: give the vendor's own word, such as state: .status"))
	}
	if fields["order_id"] != nil {
		n.OrderID = r.id("order_id")
	}
	switch outcome := book.Progress(n.Outcome()); {
	case m.OwnID == "":
		m.Teller, m.Way, m.State = book.Gateway, book.ByGateway, outcome
	case outcome == book.Failed:
		m.State = outcome
	case is != "":
		m.Way, m.State = book.ByGateway, is
	}
	report := &book.Report{Movements: []book.Movement{m}, Payments: r.paymentNames(m.Payment)}
	if n.Payment == "" && report.Payments != nil {
		n.Payment = report.Payments[0]
		report.Movements[0].Payment = n.Payment
	}
	if err := r.err(); err != nil {
		return Result{}, err
	}
	return Result{Kind: News, News: n, Payment: n.Payment, Report: report}, nil
}

// says is for people alone: it may be cut.
func (r *reader) says() string {
	if r.fields["says"] == nil {
		return ""
	}
	return text(r.fields["says"])
}
